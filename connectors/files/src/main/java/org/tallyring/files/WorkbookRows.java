package org.tallyring.files;

import com.google.common.collect.Iterables;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import org.tallyring.files.workbook.Worksheet;
import org.tallyring.mapping.InputColumns;
import org.tallyring.mapping.MappingException;
import org.tallyring.mapping.RowHandler;

/** Reads the rows of an Excel sheet, with the same rules as for a CSV file. */
final class WorkbookRows implements RowSource {

  /** A row and its number in the sheet. */
  private record NumberedRow(long number, List<String> fields, BitSet numeric) {}

  private final Worksheet sheet;
  private final InputColumns columns;
  private final boolean header;
  private final Deque<NumberedRow> readAhead = new ArrayDeque<>();
  private @Nullable TableRows table;
  private @Nullable TableBoundary boundary;
  private @Nullable List<String> names;

  /**
   * Creates a reader for one sheet.
   *
   * @param header whether the sheet has a header
   */
  WorkbookRows(Worksheet sheet, InputColumns columns, boolean header) {
    this.sheet = sheet;
    this.columns = columns;
    this.header = header;
  }

  /**
   * Finds the sheet that has rows with the given columns.
   *
   * @param names the candidate sheets; at least one
   * @throws MappingException if none has them, with the error for the first non-empty sheet
   * @throws ConnectorException if several have them
   */
  static String find(Path workbook, String file, List<String> names, ReplayPlan plan)
      throws IOException {
    RuntimeException missing = null;
    List<String> withColumns = new ArrayList<>();
    List<String> withRows = new ArrayList<>();
    for (String name : names) {
      try (WorkbookRows rows =
          new WorkbookRows(Worksheet.open(workbook, name), plan.columns(), plan.header())) {
        rows.begin(RowHandler.NONE);
        if (rows.names != null) {
          withColumns.add(name);
        }
        if (rows.readNext(RowHandler.NONE)) {
          withRows.add(name);
        }
      } catch (ConnectorException | MappingException e) {
        missing = missing == null ? e : missing;
      }
    }
    if (withRows.size() > 1) {
      throw ConnectorException.invalid(
          "%s has the columns in several sheets: %s. Import each one that should count with --sheet"
              .formatted(file, String.join(", ", withRows)));
    }
    if (withColumns.isEmpty() && missing != null) {
      throw missing;
    }
    return Iterables.concat(withRows, withColumns, names).iterator().next();
  }

  @Override
  public void begin(RowHandler handler) throws IOException {
    if (!header) {
      table = new TableRows(columns, null);
      table.noteUnusedFills(columns, handler);
      return;
    }
    List<NumberedRow> first = new ArrayList<>();
    int found =
        HeaderFinder.find(
            columns,
            new HeaderFinder.Rows() {
              @Override
              public @Nullable List<String> get(int position) throws IOException {
                while (first.size() <= position) {
                  NumberedRow row = next();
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
    HeaderFinder.warnOfAmbiguities(columns, names, first.get(found).number(), handler);
  }

  @Override
  public boolean readNext(RowHandler handler) throws IOException {
    NumberedRow row = readAhead.isEmpty() ? next() : readAhead.poll();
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
    // The file omits the trailing empty cells of a row.
    rows.emit(
        row.number(),
        Positions.Fields.of(at -> at < fields.size() ? fields.get(at) : "", row.numeric()::get),
        Math.max(fields.size(), Math.max(rows.needed(), names == null ? 0 : names.size())),
        handler);
    return true;
  }

  /** The next non-blank row; null at the end. */
  private @Nullable NumberedRow next() throws IOException {
    List<String> fields = sheet.next();
    while (fields != null && HeaderFinder.values(fields) == 0) {
      fields = sheet.next();
    }
    return fields == null ? null : new NumberedRow(sheet.number(), fields, sheet.numeric());
  }

  @Override
  public void close() throws IOException {
    sheet.close();
  }
}
