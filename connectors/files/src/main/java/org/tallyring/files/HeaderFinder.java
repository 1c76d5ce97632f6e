package org.tallyring.files;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the row that has the names of the columns. Reports have a title above it, and rows that say
 * who made them and when; so it is the first row that has the columns asked for.
 */
final class HeaderFinder {

  /** How many rows may stand above it. */
  static final int MAX_ABOVE = 50;

  /**
   * How many rows of other tables may precede it. There, only the start of a table is a candidate.
   */
  private static final int MAX_IN_OTHER_TABLES = 10_000;

  /** The first rows of a file. */
  interface Rows {
    /** A row by its position from 0, without those that are empty; null if there are fewer. */
    @Nullable List<String> get(int position) throws IOException;

    /** The line number of a row that {@link #get} has returned. */
    long line(int position);
  }

  private HeaderFinder() {}

  /**
   * The position of that row; -1 if there are no rows.
   *
   * @throws org.tallyring.console.failure.CliException if no row has all columns
   */
  static int find(Columns columns, Rows rows) throws IOException {
    int title = -1;
    List<String> widest = null;
    for (int i = 0; i <= MAX_IN_OTHER_TABLES; i++) {
      List<String> names = rows.get(i);
      if (names == null) {
        break;
      }
      if (i > MAX_ABOVE && title >= 0) {
        break;
      }
      if (i > MAX_ABOVE && !startsTable(rows, i)) {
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
   * Tells what a person should know who named columns by number: that a heading is a number too,
   * and that the first row is taken for headings though it may be one to count.
   */
  static void tell(Columns columns, List<String> names, long line, RowHandler handler) {
    boolean named = false;
    for (ColumnRef column : columns.given()) {
      String doubt = column.doubtIn(names);
      if (doubt != null) {
        handler.note(doubt);
      }
      named |= column.isNamedIn(names);
    }
    if (!named && names.stream().anyMatch(HeaderFinder::isValue)) {
      handler.note(
          "line "
              + line
              + " is read as the header ("
              + ColumnRef.list(names)
              + "); --no-header counts it");
    }
  }

  /** Whether a heading looks more like a number or a time. */
  private static boolean isValue(String name) {
    String text = name.strip();
    return !text.isEmpty() && Character.isDigit(text.charAt(0)) && text.matches("[0-9.,:/TZ +-]+");
  }

  /** Whether a row has one text, at its start, and more come in the next. */
  private static boolean isTitle(List<String> names, Rows rows, int position) throws IOException {
    if (values(names) != 1 || TextNormalizer.isBlank(names.get(0))) {
      return false;
    }
    List<String> next = rows.get(position + 1);
    return next != null && values(next) > 1;
  }

  /** How many fields are not empty. */
  static long values(List<String> row) {
    return row.stream().filter(field -> !TextNormalizer.isBlank(field)).count();
  }
}
