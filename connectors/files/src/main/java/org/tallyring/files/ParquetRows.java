package org.tallyring.files;

import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntFunction;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.tallyring.connection.ConnectorException;
import org.tallyring.files.parquet.ParquetFile;
import org.tallyring.mapping.ColumnRef;
import org.tallyring.mapping.InputColumns;
import org.tallyring.mapping.ListAmounts;
import org.tallyring.mapping.ListCell;
import org.tallyring.mapping.MappingException;
import org.tallyring.mapping.RowHandler;

/**
 * Reads the rows of a Parquet file. Messages give the row number, from 1, as the line.
 *
 * <p>If columns are in a list, each element is a row. A directory such as {@code dt=2026-12-20} in
 * the file's path is a column, as in Hive's layout.
 */
final class ParquetRows implements RowSource {

  private static final Pattern PARTITION = Pattern.compile("([^/=]+)=([^/]*)/");
  private static final String HIVE_NULL = "__HIVE_DEFAULT_PARTITION__";

  private final ParquetFile file;
  private final InputColumns columns;
  private final TableRows table;
  private final int[] selected;
  private final List<List<String>> cells = new ArrayList<>();

  /** The positions of the selected columns that are in the list. */
  private final BitSet listed = new BitSet();

  /** The positions of the columns whose whole list is the value of an attribute. */
  private final BitSet joined = new BitSet();

  private final ListAmounts amounts;
  private long number;

  private ParquetRows(ParquetFile file, String path, InputColumns columns) {
    this.file = file;
    this.columns = columns;
    List<String> names = new ArrayList<>(file.names());
    int stored = names.size();
    names.forEach(name -> cells.add(new ArrayList<>(List.of(""))));
    PARTITION
        .matcher(path)
        .results()
        .filter(directory -> !names.contains(directory.group(1)))
        .forEach(directory -> {
          names.add(directory.group(1));
          cells.add(List.of(partitionValue(directory.group(2))));
        });
    table = new TableRows(columns, names);
    List<?> keyLists =
        table.positions().keys().stream()
            .filter(position -> position < stored && file.depth(position) > 0)
            .map(file::listOf)
            .toList();
    for (ColumnRef column : columns.given()) {
      int position = column.positionIn(names);
      if (columns.isCatalog()
          && position < stored
          && file.depth(position) == 1
          && !keyLists.contains(file.listOf(position))) {
        if (columns.rows().columns().contains(column)) {
          throw ConnectorException.invalid(
              column.option(), column.text(), "a column that is not a list");
        }
        joined.set(position);
      } else if (position < stored && file.depth(position) > 0) {
        if (file.depth(position) > 1
            || (!listed.isEmpty()
                && !file.listOf(position).equals(file.listOf(listed.nextSetBit(0))))) {
          throw ConnectorException.invalid(
              column.option(),
              column.text(),
              "columns from one list only, which is in no other list");
        }
        listed.set(position);
      }
    }
    selected = Arrays.stream(table.used()).filter(position -> position < stored).toArray();
    amounts = new ListAmounts(columns, column -> listed.get(column.positionIn(names)) ? 1 : 0);
  }

  /** The directories in a path that are columns. */
  static String partitions(String path) {
    return PARTITION.matcher(path).results().map(MatchResult::group).collect(Collectors.joining());
  }

  private static String partitionValue(String text) {
    try {
      return text.equals(HIVE_NULL)
          ? ""
          : URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException notEncoded) {
      return text;
    }
  }

  /**
   * Opens a file.
   *
   * @param name its path as the user gave it
   * @throws ConnectorException if a column is missing, or is in a second list
   */
  static ParquetRows open(Path path, String name, InputColumns columns) throws IOException {
    ParquetFile file = ParquetFile.open(path);
    try {
      return new ParquetRows(file, name, columns);
    } catch (ConnectorException | MappingException e) {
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
    number++;
    int elements = listed.isEmpty() ? 1 : cells.get(listed.nextSetBit(0)).size();
    int rows = amounts.begin(elements);
    if (rows == 0) {
      handler.leftOut(number);
    }
    for (int i = 0; i < rows; i++) {
      int element = i;
      IntFunction<String> row =
          position -> {
            if (joined.get(position)) {
              return ListCell.of(cells.get(position));
            }
            return listed.get(position) && elements == 0
                ? ""
                : cells.get(position).get(listed.get(position) ? element : 0);
          };
      table.emit(number, Positions.Fields.of(row, file::isNumber), cells.size(), amounts, handler);
    }
    return true;
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
