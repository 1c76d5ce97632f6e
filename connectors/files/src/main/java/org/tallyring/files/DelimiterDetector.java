package org.tallyring.files;

import com.google.common.base.Splitter;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.Lists;
import com.google.common.collect.Multiset;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.tallyring.files.LineSource.Line;
import org.tallyring.mapping.ColumnRef;
import org.tallyring.mapping.InputColumns;
import org.tallyring.mapping.RowHandler;

/**
 * Detects a file's delimiter. It prefers the character that yields a row with the given columns,
 * then the one that gives most rows the same field count.
 */
final class DelimiterDetector {

  /** The candidates, most common first. The first wins a tie. */
  private static final char[] DELIMITERS = {',', ';', '\t', '|'};

  private static final int SAMPLE_ROWS = HeaderFinder.MAX_ROWS_ABOVE_HEADER + 50;

  private DelimiterDetector() {}

  /**
   * Detects the delimiter.
   *
   * @param lines the first lines of the file
   * @param header whether the file has a header
   */
  static char find(List<String> lines, InputColumns columns, boolean header) throws IOException {
    for (String line : lines) {
      if (!line.isEmpty()) {
        Character declared = DelimitedReader.separatorIn(line);
        if (declared != null) {
          return declared;
        }
        break;
      }
    }
    char best = DELIMITERS[0];
    double bestScore = -1;
    for (char delimiter : DELIMITERS) {
      List<List<String>> rows = rows(lines, delimiter);
      double score = consistency(rows);
      if (header && rows.stream().anyMatch(row -> row.size() > 1 && columns.areIn(row))) {
        // A matching column name outweighs any consistency score.
        score += columns.given().stream().allMatch(ColumnRef::isNumber) ? 0 : 2;
      }
      if (score > bestScore) {
        best = delimiter;
        bestScore = score;
      }
    }
    return bestScore == 0 && isSpaceDelimited(lines, columns) ? ' ' : best;
  }

  /**
   * Whether the numbered columns exist only if spaces are delimiters. If only the first column is
   * needed, a space is more likely part of a value.
   */
  private static boolean isSpaceDelimited(List<String> lines, InputColumns columns)
      throws IOException {
    List<List<String>> rows = rows(lines, ' ');
    return !rows.isEmpty()
        && columns.given().stream().allMatch(ColumnRef::isNumber)
        && !columns.areIn(List.of(""))
        && rows.stream().allMatch(columns::areIn);
  }

  /**
   * The fraction of rows with the most common field count above 1; 0 if no row has several fields.
   */
  private static double consistency(List<List<String>> rows) {
    Multiset<Integer> widths = HashMultiset.create(Lists.transform(rows, List::size));
    return widths.elementSet().stream()
        .filter(width -> width > 1)
        .mapToDouble(width -> (double) widths.count(width) / rows.size())
        .max()
        .orElse(0);
  }

  private static List<List<String>> rows(List<String> lines, char delimiter) throws IOException {
    QuotedRows quoted = new QuotedRows(delimiter);
    List<List<String>> rows = new ArrayList<>();
    byte[] text = String.join("\n", lines).getBytes(StandardCharsets.UTF_8);
    try (LineSource source = new LineSource(new ByteArrayInputStream(text))) {
      Line line = source.nextNonEmpty(RowHandler.NONE);
      while (line != null && rows.size() < SAMPLE_ROWS) {
        List<String> row = null;
        if (line.text().indexOf('"') >= 0) {
          QuotedRows.Result result = quoted.read(line, source, RowHandler.NONE);
          row = result.fields();
          if (row == null) {
            source.putBack(result.following());
          }
        }
        rows.add(row == null ? Splitter.on(delimiter).splitToList(line.text()) : row);
        line = source.nextNonEmpty(RowHandler.NONE);
      }
    }
    return rows;
  }
}
