package org.tallyring.files;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.mapping.ColumnRef;
import org.tallyring.mapping.InputColumns;
import org.tallyring.mapping.ListAmounts;
import org.tallyring.mapping.RowCondition;
import org.tallyring.mapping.RowHandler;
import org.tallyring.mapping.RowOptions;
import org.tallyring.mapping.TextNormalizer;

/**
 * Turns the rows of a table into events: fills empty cells down, then applies the conditions. All
 * table formats share it. Not thread-safe.
 */
final class TableRows {

  private final Positions positions;
  private final List<String> header;
  private final List<RowCondition> conditions;
  private final int[] conditionPositions;
  private final int[] fillPositions;
  private final int groupPosition;

  /**
   * The columns of labels and conditions that are not filled, for which empty cells are reported.
   */
  private final List<WatchedColumn> watched = new ArrayList<>();

  /** The last value of each filled column in the current group, by position. */
  private final Map<Integer, String> above = new HashMap<>();

  private final BitSet numbersAbove = new BitSet();
  private final int[] used;
  private String group = "";

  private static final class WatchedColumn {
    final ColumnRef column;
    final int position;
    boolean hadValue;

    WatchedColumn(ColumnRef column, int position) {
      this.column = column;
      this.position = position;
    }
  }

  /**
   * Finds the columns in a table.
   *
   * @param names its header; null if it has none
   * @throws org.tallyring.connection.ConnectorException if a column is missing
   */
  TableRows(InputColumns columns, @Nullable List<String> names) {
    RowOptions options = columns.rows();
    positions = Positions.of(columns, names);
    header = names == null ? List.of() : names;
    conditions = options.where();
    List<ColumnRef> compared = conditions.stream().map(RowCondition::column).toList();
    conditionPositions = positionsOf(compared, names);
    fillPositions = positionsOf(options.fillDown(), names);
    groupPosition = Positions.position(options.fillWithin(), names);
    used = Arrays.stream(positionsOf(columns.given(), names)).distinct().sorted().toArray();
    // Filling a column that a condition tests for being empty would defeat the condition.
    Stream<ColumnRef> expected =
        conditions.stream()
            .filter(condition -> !condition.testsForEmpty())
            .map(RowCondition::column);
    for (ColumnRef column : Stream.concat(columns.labels().values().stream(), expected).toList()) {
      int position = Positions.position(column, names);
      if (!contains(fillPositions, position)
          && column.fallback() == null
          && watched.stream().noneMatch(other -> other.position == position)) {
        watched.add(new WatchedColumn(column, position));
      }
    }
  }

  private static int[] positionsOf(List<ColumnRef> columns, @Nullable List<String> names) {
    return columns.stream().mapToInt(column -> Positions.position(column, names)).toArray();
  }

  private static boolean contains(int[] positions, int position) {
    return Arrays.stream(positions).anyMatch(each -> each == position);
  }

  /** The positions of the columns that make an event. */
  Positions positions() {
    return positions;
  }

  /** The positions of all columns that an option names, ascending. */
  int[] used() {
    return used.clone();
  }

  /** The number of fields that a row needs. */
  int needed() {
    return used[used.length - 1] + 1;
  }

  /** Reports the columns of {@code --fill-down} that no other option reads. */
  void noteUnusedFills(InputColumns columns, RowHandler handler) {
    for (int i = 0; i < fillPositions.length; i++) {
      if (!positions.has(fillPositions[i]) && !contains(conditionPositions, fillPositions[i])) {
        handler.note(
            "--fill-down "
                + columns.rows().fillDown().get(i).text()
                + " has no effect: no other option reads this column");
      }
    }
  }

  /** Passes on a row of {@code width} fields, which is at least {@link #needed()}. */
  void emit(long line, Positions.Fields cells, int width, RowHandler handler) {
    emit(line, cells, width, null, handler);
  }

  /** As above, for a row that may be an element of a list. */
  void emit(
      long line,
      Positions.Fields written,
      int width,
      @Nullable ListAmounts list,
      RowHandler handler) {
    Positions.Fields cells = withoutNulls(written);
    // The name of a total can be in a column that no event has, and its sum includes skipped rows.
    if (handler instanceof TotalRows totals) {
      totals.inspect(positions, header, cells, width);
    }
    // Checked before filling, which would turn a summary row into an event.
    if (isSummary(cells)) {
      handler.note("line " + line + " is a summary row without a key or a time, and is skipped");
      handler.leftOut(line);
      return;
    }
    Positions.Fields fields = fillPositions.length == 0 ? cells : filled(cells);
    for (WatchedColumn each : watched) {
      if (!TextNormalizer.isBlank(fields.get(each.position))) {
        each.hadValue = true;
      } else if (each.hadValue) {
        handler.unfilled(each.column);
      }
    }
    if (positions.columns().rows().admits(line, i -> compared(fields, i), handler)) {
      positions.emit(line, fields, list, handler);
    }
  }

  private Positions.Fields withoutNulls(Positions.Fields cells) {
    InputColumns columns = positions.columns();
    return columns.nulls().isEmpty()
        ? cells
        : Positions.Fields.of(
            position -> columns.withoutNull(cells.get(position)), cells::isNumber);
  }

  private String compared(Positions.Fields fields, int index) {
    RowCondition condition = conditions.get(index);
    return condition.isNumeric()
        ? Positions.number(fields, conditionPositions[index], condition.column())
        : fields.get(conditionPositions[index]);
  }

  /** Whether a row is named like a total and cannot be an event. */
  private boolean isSummary(Positions.Fields cells) {
    String key = "";
    for (int i = 0; i < positions.keys().size() && TextNormalizer.isBlank(key); i++) {
      key = cells.get(positions.keys().get(i));
    }
    boolean timed = positions.time() != Positions.ABSENT;
    if (timed && TotalName.isBasic(cells.get(positions.time()))) {
      return true;
    }
    if (TextNormalizer.isBlank(key)) {
      return TotalName.isBasic(cells.get(0));
    }
    return timed && TotalName.isBasic(key) && TextNormalizer.isBlank(cells.get(positions.time()));
  }

  private Positions.Fields filled(Positions.Fields cells) {
    String id = groupPosition == Positions.ABSENT ? "" : cells.get(groupPosition);
    if (!TextNormalizer.isBlank(id) && !id.equals(group)) {
      group = id;
      above.clear();
    }
    for (int position : fillPositions) {
      String cell = cells.get(position);
      if (!TextNormalizer.isBlank(cell)) {
        above.put(position, cell);
        numbersAbove.set(position, cells.isNumber(position));
      }
    }
    return Positions.Fields.of(
        position -> above.getOrDefault(position, cells.get(position)),
        position ->
            above.containsKey(position) ? numbersAbove.get(position) : cells.isNumber(position));
  }
}
