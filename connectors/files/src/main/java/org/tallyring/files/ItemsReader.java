package org.tallyring.files;

import java.io.IOException;
import org.tallyring.files.LineSource.Line;
import org.tallyring.mapping.RawRow;
import org.tallyring.mapping.RowHandler;

/**
 * Reads one visitor session per line, as item ids separated by spaces. Every id is a row, except
 * the SPMF markers {@code -1} (separator) and {@code -2} (end of session).
 */
final class ItemsReader implements RowReader {

  private static final String SEPARATOR = "-1";
  private static final String END = "-2";

  @Override
  public boolean readNext(LineSource lines, RowHandler handler) throws IOException {
    Line line = lines.nextNonEmpty(handler);
    if (line == null) {
      return false;
    }
    String text = line.text();
    int start = 0;
    while (start < text.length()) {
      int end = start;
      while (end < text.length() && !isSpace(text.charAt(end))) {
        end++;
      }
      if (end > start) {
        String item = text.substring(start, end);
        if (!item.equals(SEPARATOR) && !item.equals(END)) {
          handler.row(RawRow.ofKey(line.number(), item));
        }
      }
      start = end + 1;
    }
    return true;
  }

  private static boolean isSpace(char c) {
    return c == ' ' || c == '\t';
  }
}
