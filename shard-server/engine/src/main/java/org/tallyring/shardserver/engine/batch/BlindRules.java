package org.tallyring.shardserver.engine.batch;

import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.MetricDefinition;

/**
 * Rejects the parts of a blind batch whose outcome would depend on a count. Hiding the count in the
 * response is not enough, because a binary search over outcomes finds it.
 */
final class BlindRules {

  private static final ErrorReason REASON = ErrorReason.ERROR_REASON_NOT_PERMITTED;

  private BlindRules() {}

  static @Nullable BatchViolation violation(BatchColumns columns) {
    if (columns.blind && columns.returnsCounts) {
      return BatchViolation.of(REASON, "return_counts", needsWrite("a returned count", columns));
    }
    // A position is the number of records that were counted from its source.
    return columns.blind && !columns.sourceParts().isEmpty()
        ? BatchViolation.of(REASON, "source_parts", needsWrite("a source position", columns))
        : null;
  }

  static @Nullable RowViolation violation(BatchColumns columns, int row, MetricDefinition metric) {
    if (columns.blind && columns.quota(row) != null) {
      return BatchValidator.violation(row, REASON, "maximum", needsWrite("a quota", columns));
    }
    return columns.blind && metric.hasMinimum() && columns.delta(row) < 0
        ? BatchValidator.violation(
            row,
            REASON,
            "delta",
            needsWrite("a decrement of " + metric.getName() + ", which has a minimum,", columns))
        : null;
  }

  private static String needsWrite(String feature, BatchColumns columns) {
    return feature
        + " needs the role write:"
        + columns.namespace()
        + ", because the role ingest must not learn counts";
  }
}
