package org.tallyring.mapping;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Receives the rows and diagnostics of a reader, in line order. */
public interface RowHandler {

  /** Ignores everything. */
  RowHandler NONE =
      new RowHandler() {
        @Override
        public void row(
            long line,
            String key,
            @Nullable String time,
            @Nullable String metric,
            @Nullable String delta,
            @Nullable String eventId,
            @Nullable String user) {}

        @Override
        public void rejected(long line, String reason) {}
      };

  /**
   * Sets the labels of the next row. Not called for rows without labels.
   *
   * @param values the label values, by name; an empty value means none
   */
  default void labels(Map<String, String> values) {}

  /**
   * Sets the numbers of the next row, if the mapping has any.
   *
   * @param cells those of {@link AmountColumns#operands}
   * @param omitted the metrics that the row does not count; see {@link ListAmounts}
   */
  default void operands(List<String> cells, Set<String> omitted) {}

  /**
   * What readers have learned from earlier records of the import, request or partition. Mutable.
   */
  default Map<String, String> state() {
    return new HashMap<>();
  }

  /** Makes the next row take back an earlier one. */
  default void retracts() {}

  /**
   * Receives one event as unparsed strings. A field is null if the input has no such column.
   *
   * @param line the 1-based number of the row's first line
   */
  void row(
      long line,
      String key,
      @Nullable String time,
      @Nullable String metric,
      @Nullable String delta,
      @Nullable String eventId,
      @Nullable String user);

  /** Reports an invalid line. */
  void rejected(long line, String reason);

  /** Reports a valid line with nothing to count. */
  default void leftOut(long line) {}

  /**
   * Reports a row that an option excludes.
   *
   * @param option one of {@link RowOptions#filters()}
   */
  default void skipped(long line, String option) {
    leftOut(line);
  }

  /** Reports an empty label or condition cell that {@code --fill-down} could have filled. */
  default void unfilled(ColumnRef column) {}

  /** Reports a notice about the file for the user. */
  default void note(String note) {}
}
