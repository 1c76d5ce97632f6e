package org.tallyring.mapping;

import java.util.HashMap;
import java.util.Map;
import org.tallyring.proto.v1.ErrorReason;

/** Receives the rows and diagnostics of a reader, in line order. */
public interface RowHandler {

  /** Ignores everything. */
  RowHandler NONE = row -> {};

  /**
   * What readers have learned from earlier records of the import, request or partition. Mutable.
   */
  default Map<String, String> state() {
    return new HashMap<>();
  }

  /** Receives one event. */
  void row(RawRow row);

  /** Reports an invalid line. Handlers that only inspect a file leave it to the import. */
  default void rejected(long line, String reason) {}

  /** Reports an invalid line, with the reason that a REST response gives for it. */
  default void rejected(long line, ErrorReason reason, String message) {
    rejected(line, message);
  }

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
