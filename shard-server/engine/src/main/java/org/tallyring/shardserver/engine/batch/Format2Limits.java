package org.tallyring.shardserver.engine.batch;

import com.google.common.base.Utf8;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.ErrorReason;

/** The key and label length limits that apply before storage format 3. */
public final class Format2Limits {

  private static final int KEY_BYTES = 512;
  private static final int LABEL_BYTES = 128;

  private Format2Limits() {}

  /**
   * Returns a violation for the rows of a valid batch that exceed the limits, or null if none does.
   */
  public static @Nullable BatchViolation violation(BatchColumns columns) {
    Map<Integer, Boolean> longLabels = new HashMap<>();
    List<RowViolation> rows = new ArrayList<>();
    for (int row = 0; row < columns.rows(); row++) {
      if (columns.keyLength(row) > KEY_BYTES) {
        rows.add(tooLong(row, ErrorReason.ERROR_REASON_BAD_KEY, "key", KEY_BYTES));
      } else if (longLabels.computeIfAbsent(
          columns.labels(row), set -> hasLongValue(columns, set))) {
        rows.add(tooLong(row, ErrorReason.ERROR_REASON_BAD_LABEL, "labels", LABEL_BYTES));
      }
    }
    return rows.isEmpty() ? null : BatchViolation.of(rows);
  }

  private static boolean hasLongValue(BatchColumns columns, int set) {
    ReceivedLabels labels = columns.receivedLabels();
    return labels != null
        && labels.values(set).values().stream()
            .anyMatch(value -> Utf8.encodedLength(value) > LABEL_BYTES);
  }

  private static RowViolation tooLong(int row, ErrorReason reason, String column, int limit) {
    String field = "rows[" + row + "]." + column;
    return new RowViolation(
        row,
        reason,
        field,
        field
            + ": over "
            + limit
            + " bytes, which needs storage format 3. Upgrade every shard, then retry");
  }
}
