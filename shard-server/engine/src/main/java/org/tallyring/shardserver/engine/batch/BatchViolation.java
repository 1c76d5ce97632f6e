package org.tallyring.shardserver.engine.batch;

import java.util.List;
import org.tallyring.proto.v1.ErrorReason;

/**
 * The reason for rejecting a batch. If only rows are invalid, the reason, field and message are
 * those of the first invalid row.
 *
 * @param message {@code name: value (expected: rule)}
 * @param rows the invalid rows in ascending order; empty if the batch as a whole is invalid
 */
public record BatchViolation(
    ErrorReason reason, String field, String message, List<RowViolation> rows) {

  public BatchViolation {
    rows = List.copyOf(rows);
  }

  /** Creates a violation of the batch as a whole. */
  public static BatchViolation of(ErrorReason reason, String field, String message) {
    return new BatchViolation(reason, field, message, List.of());
  }

  /**
   * Creates a violation of individual rows.
   *
   * @param rows not empty
   */
  public static BatchViolation of(List<RowViolation> rows) {
    RowViolation first = rows.get(0);
    return new BatchViolation(first.reason(), first.field(), first.message(), rows);
  }
}
