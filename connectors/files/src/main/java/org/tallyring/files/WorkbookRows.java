package org.tallyring.files;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.console.failure.CliException;
import org.tallyring.files.workbook.Worksheet;

/** The rows of a sheet in an Excel workbook, by the same rules as those of a CSV file. */
final class WorkbookRows implements RowSource {

  /** A row and its number in the sheet. */
  private record Numbered(long number, List<String> fields) {}

  private final Worksheet sheet;
  private final Columns columns;
  private final boolean header;
  private final Deque<Numbered> readAhead = new ArrayDeque<>();
  private @Nullable TableRows table;
  private @Nullable TableBoundary boundary;
  private @Nullable List<String> names;

  /**
   * Makes the rows of a sheet.
   *
   * @param header whether the columns have names
   */
  WorkbookRows(Worksheet sheet, Columns columns, boolean header) {
    this.sheet = sheet;
    this.columns = columns;
    this.header = header;
  }

  /**
   * Finds the first sheet that has the columns asked for.
   *
   * @param names the sheets to look at; at least one
   * @throws CliException if none has them, as it is told of the first that has rows
   */
  static String find(Path workbook, List<String> names, Columns columns) throws IOException {
    CliException missing = null;
    for (String name : names) {
      try (WorkbookRows rows = new WorkbookRows(Worksheet.open(workbook, name), columns, true)) {
        rows.begin(RowHandler.NONE);
        if (rows.names != null) {
          return name;
        }
      } catch (CliException e) {
        missing = missing == null ? e : missing;
      }
    }
    if (missing != null) {
      throw missing;
    }
    return names.get(0);
  }

  @Override
  public void begin(RowHandler handler) throws IOException {
    if (!header) {
      table = new TableRows(columns, null);
      table.noteUnusedFills(columns, handler);
      return;
    }
    List<Numbered> first = new ArrayList<>();
    int found =
        HeaderFinder.find(
            columns,
            new HeaderFinder.Rows() {
              @Override
              public @Nullable List<String> get(int position) throws IOException {
                while (first.size() <= position) {
                  Numbered row = next();
                  if (row == null) {
                    return null;
                  }
                  first.add(row);
                }
                return first.get(position).fields();
              }

              @Override
              public long line(int position) {
                return first.get(position).number();
              }
            });
    if (found < 0) {
      return;
    }
    names = first.get(found).fields();
    table = new TableRows(columns, names);
    table.noteUnusedFills(columns, handler);
    boundary = new TableBoundary(names.size(), table.positions(), first.get(found).number());
    readAhead.addAll(first.subList(found + 1, first.size()));
    HeaderFinder.tell(columns, names, first.get(found).number(), handler);
  }

  @Override
  public boolean readNext(RowHandler handler) throws IOException {
    Numbered row = readAhead.isEmpty() ? next() : readAhead.poll();
    TableRows rows = table;
    if (row == null || rows == null) {
      return false;
    }
    List<String> fields = row.fields();
    if (names != null && names.size() > 1 && fields.equals(names)) {
      if (boundary != null) {
        boundary.resume(row.number());
      }
      handler.leftOut(row.number());
      return true;
    }
    if (boundary != null && boundary.excludes(row.number(), row.number(), row::fields, handler)) {
      return true;
    }
    // What is empty at the end of a row is not in the file.
    rows.hand(row.number(), at -> at < fields.size() ? fields.get(at) : "", handler);
    return true;
  }

  /** The next row that has a text; null at the end. */
  private @Nullable Numbered next() throws IOException {
    List<String> fields = sheet.next();
    while (fields != null && HeaderFinder.values(fields) == 0) {
      fields = sheet.next();
    }
    return fields == null ? null : new Numbered(sheet.number(), fields);
  }

  @Override
  public void close() throws IOException {
    sheet.close();
  }
}
