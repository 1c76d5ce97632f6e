package org.tallyring.files;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.tallyring.console.failure.CliException;
import org.tallyring.files.parquet.ParquetFile;

/** Reads the rows of a Parquet file. Messages give the row number, from 1, as the line. */
final class ParquetRows implements RowSource {

  private final ParquetFile file;
  private final Columns columns;
  private final TableRows table;
  private final int[] selected;
  private final String[] cells;
  private long number;

  private ParquetRows(ParquetFile file, Columns columns) {
    List<String> names = file.names();
    this.file = file;
    this.columns = columns;
    table = new TableRows(columns, names);
    for (ColumnRef column : columns.given()) {
      if (file.isRepeated(column.positionIn(names))) {
        throw CliException.usage(column.option(), column.text(), "a column outside lists and maps");
      }
    }
    selected = table.used();
    cells = new String[names.size()];
    Arrays.fill(cells, "");
  }

  /**
   * Opens a file.
   *
   * @throws CliException if a column is missing or has several values in a row
   */
  static ParquetRows open(Path path, Columns columns) throws IOException {
    ParquetFile file = ParquetFile.open(path);
    try {
      return new ParquetRows(file, columns);
    } catch (CliException e) {
      file.close();
      throw e;
    }
  }

  @Override
  public void begin(RowHandler handler) {
    table.noteUnusedFills(columns, handler);
  }

  @Override
  public boolean readNext(RowHandler handler) throws IOException {
    if (!file.next(selected, cells)) {
      return false;
    }
    table.emit(++number, position -> cells[position], handler);
    return true;
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
