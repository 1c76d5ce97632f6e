package org.tallyring.shardserver.engine.batch;

import com.google.common.base.Ascii;
import com.google.common.primitives.Longs;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.namespace.Sampling;
import org.tallyring.proto.namespace.Values;
import org.tallyring.proto.recording.QuotaResults;
import org.tallyring.proto.recording.QuotaText;
import org.tallyring.proto.time.DurationText;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.Quota;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.window.Windows;

/** Checks that the delta, value or quota of a row suits its metric. */
final class AmountRules {

  private static final long MINUTE_MILLIS = 60_000;
  private static final long HOUR_MILLIS = 60 * MINUTE_MILLIS;
  private static final long DAY_MILLIS = 24 * HOUR_MILLIS;

  /** Each row reads the buckets of its span, and they stay on the heap. */
  private static final long MAX_SPAN_BUCKETS = 1_440;

  private AmountRules() {}

  static @Nullable RowViolation violation(
      BatchColumns columns, int row, MetricDefinition metric, NamespaceDefinition namespace) {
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
        : quotaViolation(columns, row, quota, metric, namespace);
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

  private static boolean sumsExactly(MetricDefinition metric) {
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
      NamespaceDefinition namespace) {
    if (!columns.isFromValues(row) || columns.delta(row) < 0) {
      return badAmount(
          row,
          "delta",
          Decimals.of(columns.delta(row), metric.getScale()),
          columns.isFromValues(row)
              ? "positive, with a maximum"
              : "0, with the delta of a quota in values");
    }
    if (metric.getSampled() || Namespaces.swapsWhenFull(metric)) {
      return badQuota(
          row,
          "metric",
          metric.getName(),
          "a metric without sampled or when_full, because a maximum needs exact counts");
    }
    if (!sumsExactly(metric)) {
      return badQuota(
          row,
          "metric",
          metric.getName(),
          "a fixed_window or sliding_window metric, with a maximum");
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
    int limits = quota.getLimitsCount();
    if (limits > QuotaText.MAX_LIMITS
        || (limits > 0
            && (quota.getMaximum() | quota.getPerValue() | quota.getLastMillis()) != 0)) {
      return badQuota(row, "limits", limits + " elements", QuotaText.LIMITS_RULE);
    }
    RowViolation violation = null;
    for (Quota limit : QuotaResults.limits(quota)) {
      violation = violation == null ? limitViolation(row, limit, metric, namespace) : violation;
    }
    return violation;
  }

  private static @Nullable RowViolation limitViolation(
      int row, Quota quota, MetricDefinition metric, NamespaceDefinition namespace) {
    if (quota.getLimitsCount() > 0) {
      return badQuota(row, "limits", "nested", QuotaText.LIMITS_RULE);
    }
    if (quota.getMaximum() < 0) {
      return badQuota(
          row, "maximum", Decimals.of(quota.getMaximum(), metric.getScale()), "at least 0");
    }
    return quota.getLastMillis() == 0
        ? windowViolation(row, quota.getPer(), metric, namespace)
        : spanViolation(row, quota, metric, namespace);
  }

  private static @Nullable RowViolation windowViolation(
      int row, Window window, MetricDefinition metric, NamespaceDefinition namespace) {
    if (!QuotaText.WINDOWS.contains(window)) {
      String given = window == Window.WINDOW_UNSPECIFIED ? "none" : Windows.name(window);
      return badQuota(row, "per", given, QuotaText.WINDOW_RULE + "; or a span in last");
    }
    long horizon = metric.getSlidingWindow().getHorizonMillis();
    boolean served =
        switch (window) {
          case WINDOW_ALL -> true;
          case WINDOW_MINUTE ->
              MINUTE_MILLIS % Namespaces.bucketWidth(metric).millis() == 0
                  && maxSpan(metric, namespace) >= MINUTE_MILLIS;
          case WINDOW_HOUR -> !metric.hasSlidingWindow() || horizon >= HOUR_MILLIS;
          case WINDOW_WEEK ->
              !metric.hasSlidingWindow()
                  && Namespaces.dayRetentionMillis(namespace) >= 7 * DAY_MILLIS;
          default -> !metric.hasSlidingWindow();
        };
    return served
        ? null
        : badQuota(
            row,
            "per",
            Windows.name(window),
            "a window that the base resolution and the retention of "
                + metric.getName()
                + " can serve"
                + (metric.hasSlidingWindow() ? "; or a fixed_window metric with a horizon" : ""));
  }

  private static @Nullable RowViolation spanViolation(
      int row, Quota quota, MetricDefinition metric, NamespaceDefinition namespace) {
    if (quota.getPer() != Window.WINDOW_UNSPECIFIED) {
      return badQuota(row, "per", Windows.name(quota.getPer()), "either per or last, not both");
    }
    long horizon = Namespaces.horizonMillis(metric);
    long shortest =
        quota.getLastMillis() <= horizon && horizon > 0
            ? 1
            : Namespaces.bucketWidth(metric).millis();
    long longest = maxSpan(metric, namespace);
    return quota.getLastMillis() >= shortest && quota.getLastMillis() <= longest
        ? null
        : badQuota(
            row,
            "last",
            DurationText.format(quota.getLastMillis()),
            DurationText.format(shortest)
                + " to "
                + DurationText.format(longest)
                + ", for the base resolution and the retention of "
                + metric.getName()
                + (quota.getLastMillis() < shortest
                    ? "; a shorter span needs a horizon that covers it"
                    : ""));
  }

  /** An event time ahead of the clock expires buckets early, so it shortens the retention. */
  private static long maxSpan(MetricDefinition metric, NamespaceDefinition namespace) {
    return metric.hasSlidingWindow()
        ? metric.getSlidingWindow().getHorizonMillis()
        : Longs.min(
            DAY_MILLIS,
            MAX_SPAN_BUCKETS * Namespaces.bucketWidth(metric).millis(),
            Namespaces.minuteRetentionMillis(namespace) - BatchValidator.MAX_AHEAD_MILLIS);
  }

  private static RowViolation badAmount(int row, String field, Object value, String rule) {
    return violation(row, ErrorReason.ERROR_REASON_BAD_DELTA, field, value, rule);
  }

  private static RowViolation badQuota(int row, String field, Object value, String rule) {
    return violation(row, ErrorReason.ERROR_REASON_BAD_QUOTA, field, value, rule);
  }

  private static RowViolation violation(
      int row, ErrorReason reason, String field, Object value, String rule) {
    return BatchValidator.violation(
        row, reason, field, field + ": " + value + " (expected: " + rule + ")");
  }
}
