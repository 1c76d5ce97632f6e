package org.tallyring.files;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Learns from a {@link RowReader} what a file holds, in the order of its lines. */
interface RowHandler {

  /** Learns nothing. */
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
   * What the row that comes next can be broken down by; rows without labels come without this.
   *
   * @param values the values by the names of the labels; empty for none
   */
  default void labels(Map<String, String> values) {}

  /**
   * One thing that happened, as text. A field is null when the file has no such column.
   *
   * @param line the number of the line that it begins in, from 1
   */
  void row(
      long line,
      String key,
      @Nullable String time,
      @Nullable String metric,
      @Nullable String delta,
      @Nullable String eventId,
      @Nullable String user);

  /**
   * A line that is not a row.
   *
   * @param reason what is wrong with it
   */
  void rejected(long line, String reason);

  /** A line that is in order and has nothing to count. */
  default void leftOut(long line) {}

  /**
   * A row that an option excludes.
   *
   * @param option one of {@link RowOptions#filters()}
   */
  default void skipped(long line, String option) {
    leftOut(line);
  }

  /** A cell of a label or a condition is empty, and {@code --fill-down} could have filled it. */
  default void unfilled(ColumnRef column) {}

  /** Something about the file that a person should know. */
  default void note(String note) {}
}
