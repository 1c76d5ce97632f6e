package org.tallyring.files;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import org.tallyring.mapping.ColumnRef;
import org.tallyring.mapping.InputColumns;
import org.tallyring.mapping.RowHandler;
import org.tallyring.mapping.TextNormalizer;

/**
 * Finds the header: the first row that has the given columns. Reports often have a title, an author
 * and a date above it.
 */
final class HeaderFinder {

  /** The maximum number of rows above the header. */
  static final int MAX_ROWS_ABOVE_HEADER = 50;

  /**
   * The search limit when other tables precede the header. Beyond {@link #MAX_ROWS_ABOVE_HEADER},
   * only the first row of a table is a candidate.
   */
  private static final int MAX_IN_OTHER_TABLES = 10_000;

  /** The first rows of a file. */
  interface Rows {
    /** Returns the non-empty row at a 0-based position, or null past the end. */
    @Nullable List<String> get(int position) throws IOException;

    /** The line number of a row that {@link #get} has returned. */
    long line(int position);
  }

  private HeaderFinder() {}

  /**
   * Returns the position of the header, or -1 if there are no rows.
   *
   * @throws org.tallyring.connection.ConnectorException if no row has all columns
   */
  static int find(InputColumns columns, Rows rows) throws IOException {
    int title = -1;
    List<String> widest = null;
    for (int i = 0; i <= MAX_IN_OTHER_TABLES; i++) {
      List<String> names = rows.get(i);
      if (names == null) {
        break;
      }
      if (i > MAX_ROWS_ABOVE_HEADER && title >= 0) {
        break;
      }
      if (i > MAX_ROWS_ABOVE_HEADER && !startsTable(rows, i)) {
        continue;
      }
      if (columns.areIn(names)) {
        if (!isTitle(names, rows, i)) {
          return i;
        }
        title = title < 0 ? i : title;
      }
      widest = widest == null || values(names) > values(widest) ? names : widest;
    }
    if (title < 0 && widest != null) {
      // Throws the error that names the missing column.
      new TableRows(columns, widest);
    }
    return title;
  }

  /** Whether a row follows an empty line or a comment. */
  private static boolean startsTable(Rows rows, int position) throws IOException {
    List<String> before = rows.get(position - 1);
    return rows.line(position) > rows.line(position - 1) + 1
        || (before != null && before.get(0).startsWith("# "));
  }

  /**
   * Warns if a column is given by a number that is also a column name.
   *
   * @throws ConnectorException if all columns are given by number, and the header looks like data
   */
  static void warnOfAmbiguities(
      InputColumns columns, List<String> names, long line, RowHandler handler) {
    boolean named = false;
    for (ColumnRef column : columns.given()) {
      String warning = column.ambiguityWarning(names);
      if (warning != null) {
        handler.note(warning);
      }
      named |= column.isNamedIn(names);
    }
    if (!named && names.stream().anyMatch(HeaderFinder::looksLikeData)) {
      throw ConnectorException.invalid(
          "line %d does not look like a header (%s). Add --no-header to count it, or give a column by its name"
              .formatted(line, ColumnRef.list(names)));
    }
  }

  /** Whether a column name looks like a number or a time. */
  private static boolean looksLikeData(String name) {
    String text = name.strip();
    return !text.isEmpty() && Character.isDigit(text.charAt(0)) && text.matches("[0-9.,:/TZ +-]+");
  }

  /** Whether a row has only its first field, and the next row has several. */
  private static boolean isTitle(List<String> names, Rows rows, int position) throws IOException {
    if (values(names) != 1 || TextNormalizer.isBlank(names.get(0))) {
      return false;
    }
    List<String> next = rows.get(position + 1);
    return next != null && values(next) > 1;
  }

  /** The number of non-blank fields. */
  static long values(List<String> row) {
    return row.stream().filter(field -> !TextNormalizer.isBlank(field)).count();
  }
}
