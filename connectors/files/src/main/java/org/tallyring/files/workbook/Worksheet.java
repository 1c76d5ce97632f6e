package org.tallyring.files.workbook;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.dhatim.fastexcel.reader.Cell;
import org.dhatim.fastexcel.reader.ExcelReaderException;
import org.dhatim.fastexcel.reader.ReadableWorkbook;
import org.dhatim.fastexcel.reader.ReadingOptions;
import org.dhatim.fastexcel.reader.Row;
import org.dhatim.fastexcel.reader.Sheet;
import org.dhatim.fastexcel.reader.SheetVisibility;
import org.jspecify.annotations.Nullable;

/** Streams the rows of one sheet. Not thread-safe. */
public final class Worksheet implements Closeable {

  private final ReadableWorkbook workbook;
  private final String name;
  private final CellText text;
  private final Stream<Row> stream;
  private final Iterator<Row> rows;
  private int number;
  private BitSet numeric = new BitSet();

  private Worksheet(ReadableWorkbook workbook, Sheet sheet, CellText text) throws IOException {
    this.workbook = workbook;
    this.name = sheet.getName();
    this.text = text;
    this.stream = sheet.openStream();
    this.rows = stream.iterator();
  }

  /**
   * Opens a sheet.
   *
   * @param name null for the first visible sheet
   * @throws IOException with a message for the user if there is no such sheet
   */
  public static Worksheet open(Path file, @Nullable String name) throws IOException {
    ReadableWorkbook workbook = open(file);
    try {
      List<Sheet> sheets = workbook.getSheets().toList();
      List<Sheet> visible =
          sheets.stream().filter(s -> s.getVisibility() == SheetVisibility.VISIBLE).toList();
      for (Sheet sheet : name == null ? visible : sheets) {
        if (name == null || sheet.getName().strip().equalsIgnoreCase(name.strip())) {
          return new Worksheet(workbook, sheet, new CellText(workbook.isDate1904()));
        }
      }
      throw new IOException(
          "it has no sheet "
              + name
              + " (expected: one of "
              + sheets.stream().map(Sheet::getName).collect(Collectors.joining(", "))
              + ")");
    } catch (IOException | RuntimeException e) {
      workbook.close();
      throw e;
    }
  }

  /** The names of all sheets that are not hidden. */
  public static List<String> names(Path file) throws IOException {
    try (ReadableWorkbook workbook = open(file)) {
      return workbook
          .getSheets()
          .filter(sheet -> sheet.getVisibility() == SheetVisibility.VISIBLE)
          .map(Sheet::getName)
          .toList();
    }
  }

  private static ReadableWorkbook open(Path file) throws IOException {
    try {
      return new ReadableWorkbook(file.toFile(), new ReadingOptions(true, false));
    } catch (ExcelReaderException e) {
      // Retry without cell formats, which programs that write no dates may omit.
      try {
        return new ReadableWorkbook(file.toFile());
      } catch (ExcelReaderException retryFailure) {
        throw new IOException(
            "it is a damaged Excel workbook: " + retryFailure.getMessage(), retryFailure);
      }
    }
  }

  public String name() {
    return name;
  }

  /** The cells of the next row, up to the last one that is not empty; null at the end. */
  public @Nullable List<String> next() throws IOException {
    try {
      if (!rows.hasNext()) {
        return null;
      }
      Row row = rows.next();
      // A row without the attribute r follows the previous one. The library gives it the number of
      // rows before it in the file, which is lower.
      number = Math.max(number + 1, row.getRowNum());
      numeric = new BitSet();
      List<String> cells = new ArrayList<>(row.getCellCount());
      for (Cell cell : row) {
        if (cell != null) {
          int column = cell.getColumnIndex();
          cells.addAll(Collections.nCopies(Math.max(0, column - cells.size()), ""));
          cells.add(text.of(cell));
          numeric.set(column, cell.getValue() instanceof BigDecimal);
        }
      }
      return cells;
    } catch (ExcelReaderException | UncheckedIOException e) {
      throw new IOException(String.valueOf(e.getMessage()), e);
    }
  }

  /** The positions of the last row's cells that are numbers, and not strings. */
  public BitSet numeric() {
    return numeric;
  }

  /** The 1-based number of the last row read, as Excel shows it. */
  public int number() {
    return number;
  }

  @Override
  public void close() throws IOException {
    stream.close();
    workbook.close();
  }
}
