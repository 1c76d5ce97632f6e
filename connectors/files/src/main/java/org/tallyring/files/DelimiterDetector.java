package org.tallyring.files;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.tallyring.files.LineSource.Line;

/**
 * Finds out what separates the fields of a file: the character with which some row has the columns
 * asked for, and with which most rows have the same number of fields.
 */
final class DelimiterDetector {

  /** From the most usual one; of two that fit equally well the first is taken. */
  private static final char[] DELIMITERS = {',', ';', '\t', '|'};

  private static final int ROWS = HeaderFinder.MAX_ABOVE + 50;

  private DelimiterDetector() {}

  /**
   * The delimiter of a file.
   *
   * @param lines its first lines
   * @param header whether the columns have names
   */
  static char find(List<String> lines, Columns columns, boolean header) throws IOException {
    for (String line : lines) {
      if (!line.isEmpty()) {
        Character said = DelimitedReader.separatorIn(line);
        if (said != null) {
          return said;
        }
        break;
      }
    }
    char best = DELIMITERS[0];
    double bestScore = -1;
    for (char delimiter : DELIMITERS) {
      List<List<String>> rows = rows(lines, delimiter);
      double score = evenness(rows);
      if (header && rows.stream().anyMatch(row -> row.size() > 1 && columns.areIn(row))) {
        // A name that is there says more than any number of commas.
        score += columns.given().stream().allMatch(ColumnRef::isNumber) ? 0 : 2;
      }
      if (score > bestScore) {
        best = delimiter;
        bestScore = score;
      }
    }
    return bestScore == 0 && isSeparatedByBlanks(lines, columns) ? ' ' : best;
  }

  /**
   * Whether columns with a number are there only if blanks separate them. Without a column beyond
   * the first a blank is more likely part of a text.
   */
  private static boolean isSeparatedByBlanks(List<String> lines, Columns columns)
      throws IOException {
    List<List<String>> rows = rows(lines, ' ');
    return !rows.isEmpty()
        && columns.given().stream().allMatch(ColumnRef::isNumber)
        && !columns.areIn(List.of(""))
        && rows.stream().allMatch(columns::areIn);
  }

  /** The part of the rows that have as many fields as most; 0 if that is one. */
  private static double evenness(List<List<String>> rows) {
    Map<Integer, Integer> widths = new HashMap<>();
    for (List<String> row : rows) {
      widths.merge(row.size(), 1, Integer::sum);
    }
    double best = 0;
    for (Map.Entry<Integer, Integer> width : widths.entrySet()) {
      if (width.getKey() > 1) {
        best = Math.max(best, (double) width.getValue() / rows.size());
      }
    }
    return best;
  }

  private static List<List<String>> rows(List<String> lines, char delimiter) throws IOException {
    QuotedRows quoted = new QuotedRows(delimiter);
    List<List<String>> rows = new ArrayList<>();
    byte[] text = String.join("\n", lines).getBytes(StandardCharsets.UTF_8);
    try (LineSource source = new LineSource(new ByteArrayInputStream(text))) {
      Line line = source.nextNonEmpty(RowHandler.NONE);
      while (line != null && rows.size() < ROWS) {
        List<String> row = null;
        if (line.text().indexOf('"') >= 0) {
          QuotedRows.Result result = quoted.read(line, source, RowHandler.NONE);
          row = result.fields();
          if (row == null) {
            source.putBack(result.following());
          }
        }
        rows.add(row == null ? split(line.text(), delimiter) : row);
        line = source.nextNonEmpty(RowHandler.NONE);
      }
    }
    return rows;
  }

  private static List<String> split(String line, char delimiter) {
    List<String> fields = new ArrayList<>();
    int start = 0;
    for (int end = line.indexOf(delimiter); end >= 0; end = line.indexOf(delimiter, start)) {
      fields.add(line.substring(start, end));
      start = end + 1;
    }
    fields.add(line.substring(start));
    return fields;
  }
}
