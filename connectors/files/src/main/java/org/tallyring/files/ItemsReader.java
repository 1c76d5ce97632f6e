package org.tallyring.files;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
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
  private static final Splitter IDS = Splitter.on(CharMatcher.anyOf(" \t")).omitEmptyStrings();

  @Override
  public boolean readNext(LineSource lines, RowHandler handler) throws IOException {
    Line line = lines.nextNonEmpty(handler);
    if (line == null) {
      return false;
    }
    for (String item : IDS.split(line.text())) {
      if (!item.equals(SEPARATOR) && !item.equals(END)) {
        handler.row(RawRow.ofKey(line.number(), item));
      }
    }
    return true;
  }
}
