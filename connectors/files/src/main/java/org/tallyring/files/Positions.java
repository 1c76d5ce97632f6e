package org.tallyring.files;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import org.tallyring.mapping.ColumnRef;
import org.tallyring.mapping.InputColumns;
import org.tallyring.mapping.ListAmounts;
import org.tallyring.mapping.Quantity;
import org.tallyring.mapping.RawRow;
import org.tallyring.mapping.RowHandler;

/**
 * The 0-based positions of the mapped columns in a row; {@link #ABSENT} for columns that are not
 * given.
 */
record Positions(
    List<Integer> keys,
    int time,
    int clock,
    int metric,
    int delta,
    int eventId,
    int user,
    Map<String, Integer> labels,
    List<Integer> operands,
    InputColumns columns) {

  static final int ABSENT = -1;

  /** The fields of a row, by position. */
  interface Fields {
    /** Returns a field, which must exist. */
    String get(int position);

    /** Whether the format has typed a field as a number. */
    default boolean isNumber(int position) {
      return false;
    }

    static Fields of(IntFunction<String> cells, IntPredicate numbers) {
      return new Fields() {
        @Override
        public String get(int position) {
          return cells.apply(position);
        }

        @Override
        public boolean isNumber(int position) {
          return numbers.test(position);
        }
      };
    }
  }

  /**
   * Resolves columns to positions.
   *
   * @param names the header; null if the file has none
   * @throws org.tallyring.connection.ConnectorException if a column is missing
   */
  static Positions of(InputColumns columns, @Nullable List<String> names) {
    if (columns.keys().isEmpty()) {
      String choice = names == null ? "" : ", one of " + ColumnRef.list(names);
      throw ConnectorException.invalid(
          "--key: missing (expected: the column of the key" + choice + ")");
    }
    Map<String, Integer> labels = new TreeMap<>();
    columns.labels().forEach((label, column) -> labels.put(label, position(column, names)));
    return new Positions(
        columns.keys().stream().map(column -> position(column, names)).toList(),
        position(columns.time(), names),
        position(columns.clock(), names),
        position(columns.metric(), names),
        position(columns.delta(), names),
        position(columns.eventId(), names),
        position(columns.user(), names),
        labels,
        columns.amounts().operands().stream().map(column -> position(column, names)).toList(),
        columns);
  }

  /** The position of one column; {@link #ABSENT} if it is not given. */
  static int position(@Nullable ColumnRef column, @Nullable List<String> names) {
    if (column == null) {
      return ABSENT;
    }
    return names == null ? column.positionWithoutNames() : column.positionIn(names);
  }

  /** Whether a column is part of the event. */
  boolean has(int position) {
    return labels.containsValue(position)
        || operands.contains(position)
        || keys.contains(position)
        || IntStream.of(time, clock, metric, delta, eventId, user)
            .anyMatch(each -> each == position);
  }

  /** Passes a row to {@code handler}. The row must have all mapped fields. */
  void emit(long line, Fields fields, @Nullable ListAmounts list, RowHandler handler) {
    List<String> cells = operands.isEmpty() ? List.of() : new ArrayList<>(operands.size());
    for (int i = 0; i < operands.size(); i++) {
      cells.add(number(fields, operands.get(i), columns.amounts().operands().get(i)));
    }
    var amounts =
        new RawRow.Amounts(
            metric == ABSENT ? null : text(fields, metric, columns.metric()),
            delta == ABSENT ? null : number(fields, delta, columns.delta()),
            cells,
            list == null ? Set.of() : list.nextOmitted(line),
            /* retracts= */ false);
    List<String> key = new ArrayList<>(keys.size());
    for (int i = 0; i < keys.size(); i++) {
      key.add(text(fields, keys.get(i), columns.keys().get(i)));
    }
    String timeText = time == ABSENT ? null : text(fields, time, columns.time());
    String id = eventId == ABSENT ? null : fields.get(eventId);
    handler.row(
        new RawRow(
            line,
            key,
            timeText == null || clock == ABSENT
                ? timeText
                : timeText + " " + text(fields, clock, columns.clock()),
            amounts,
            list == null ? id : list.eventId(RawRow.join(key), id),
            user == ABSENT ? null : text(fields, user, columns.user()),
            labels.isEmpty() ? Map.of() : labelValues(fields)));
  }

  private Map<String, String> labelValues(Fields fields) {
    Map<String, String> values = new TreeMap<>();
    labels.forEach((label, position) ->
        values.put(label, text(fields, position, columns.labels().get(label))));
    return values;
  }

  private static String text(Fields fields, int position, @Nullable ColumnRef column) {
    return Objects.requireNonNull(column).orDefault(fields.get(position));
  }

  /** A cell that is read as a number. */
  static String number(Fields fields, int position, @Nullable ColumnRef column) {
    String cell = text(fields, position, column);
    return fields.isNumber(position) ? Quantity.typed(cell) : cell;
  }
}
