package org.tallyring.shardserver.engine.batch;

import com.google.common.base.Ascii;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.namespace.Sampling;
import org.tallyring.proto.namespace.Values;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.Quota;

/** Checks that the delta, value or quota of a row suits its metric. */
final class AmountRules {

  private AmountRules() {}

  static @Nullable RowViolation violation(
      BatchColumns columns,
      int row,
      MetricDefinition metric,
      NamespaceDefinition namespace,
      long nowMillis) {
    double weight = columns.sampleWeight(row);
    if (weight != 1 && !(metric.getSampled() && Sampling.isWeight(weight))) {
      return badAmount(
          row,
          "sample_weight",
          weight,
          metric.getSampled()
              ? Sampling.WEIGHT_RULE
              : "none, because " + metric.getName() + " was not created as a sampled metric");
    }
    if (Values.areKeptBy(metric)) {
      return valueViolation(columns, row, metric);
    }
    if (columns.deltas.isEmpty() && !columns.hasQuotas()) {
      return null;
    }
    if (columns.hasValue(row)) {
      return badAmount(
          row,
          "value",
          columns.delta(row),
          "a delta, because " + metric.getName() + " keeps no values");
    }
    RowViolation delta = deltaViolation(columns, row, metric);
    Quota quota = columns.quota(row);
    return delta != null || quota == null
        ? delta
        : quotaViolation(columns, row, quota, metric, namespace, nowMillis);
  }

  private static @Nullable RowViolation valueViolation(
      BatchColumns columns, int row, MetricDefinition metric) {
    if (!columns.hasValue(row) || PositionColumn.isUndo(columns, row)) {
      return badAmount(
          row,
          "delta",
          Decimals.of(columns.delta(row), metric.getScale()),
          "a value, because "
              + metric.getName()
              + " has the strategy "
              + Ascii.toLowerCase(metric.getStrategyCase().name())
              + ", which takes no delta, quota or undo");
    }
    return columns.delta(row) == Values.ABSENT
        ? badAmount(row, "value", Values.ABSENT, "an absolute value of at most 2^63 - 1")
        : null;
  }

  private static @Nullable RowViolation deltaViolation(
      BatchColumns columns, int row, MetricDefinition metric) {
    long delta = columns.delta(row);
    if (delta < 0 && !sumsExactly(metric)) {
      return badAmount(
          row,
          "delta",
          delta,
          Namespaces.swapsWhenFull(metric)
              ? "positive; a metric with when_full does not support decrements"
              : "positive; this metric's strategy does not support decrements");
    }
    // Long.MIN_VALUE has no absolute value.
    boolean fits =
        delta != Long.MIN_VALUE && Math.abs(delta) <= Long.MAX_VALUE / columns.repeats.get(row, 1);
    return (delta != 0 || columns.quota(row) != null) && fits
        ? null
        : badAmount(
            row,
            "delta",
            delta,
            "non-zero, with an absolute value of at most 2^63 - 1 after multiplying by repeats");
  }

  static boolean sumsExactly(MetricDefinition metric) {
    return switch (metric.getStrategyCase()) {
      case FIXED_WINDOW, SLIDING_WINDOW, STRATEGY_NOT_SET -> !Namespaces.swapsWhenFull(metric);
      case MORRIS, HEAVY_HITTERS, DISTINCT, MAX, MIN, LAST -> false;
    };
  }

  private static @Nullable RowViolation quotaViolation(
      BatchColumns columns,
      int row,
      Quota quota,
      MetricDefinition metric,
      NamespaceDefinition namespace,
      long nowMillis) {
    if (!columns.isFromValues(row) || columns.delta(row) < 0) {
      return badAmount(
          row,
          "delta",
          Decimals.of(columns.delta(row), metric.getScale()),
          columns.isFromValues(row)
              ? "positive, with a maximum"
              : "0, with the delta of a quota in values");
    }
    if (columns.hasBaseTime()
        || columns.timeOffsetMillis(row) != 0
        || PositionColumn.isIn(columns)) {
      return badQuota(
          row,
          "time",
          "set",
          "no event time or source position, because an increment with a maximum counts now");
    }
    return QuotaRules.violation(row, quota, metric, namespace, nowMillis);
  }

  private static RowViolation badAmount(int row, String field, Object value, String rule) {
    return violation(row, ErrorReason.ERROR_REASON_BAD_DELTA, field, value, rule);
  }

  static RowViolation badQuota(int row, String field, Object value, String rule) {
    return violation(row, ErrorReason.ERROR_REASON_BAD_QUOTA, field, value, rule);
  }

  private static RowViolation violation(
      int row, ErrorReason reason, String field, Object value, String rule) {
    return BatchValidator.violation(
        row, reason, field, field + ": " + value + " (expected: " + rule + ")");
  }
}
