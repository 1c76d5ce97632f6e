package org.tallyring.shardserver.engine.batch;

import static org.tallyring.shardserver.engine.batch.AmountRules.badQuota;

import com.google.common.primitives.Longs;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.recording.QuotaDates;
import org.tallyring.proto.recording.QuotaResults;
import org.tallyring.proto.recording.QuotaText;
import org.tallyring.proto.time.DurationText;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.Quota;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.window.Windows;
import org.tallyring.topology.window.Calendar;

/** Checks that a metric can serve the limits of a quota. */
public final class QuotaRules {

  private static final long MINUTE_MILLIS = 60_000;
  private static final long HOUR_MILLIS = 60 * MINUTE_MILLIS;
  private static final long DAY_MILLIS = 24 * HOUR_MILLIS;

  /** Each row reads the buckets of its span, and they stay on the heap. */
  private static final long MAX_SPAN_BUCKETS = 1_440;

  private QuotaRules() {}

  /** Returns null if the quota is valid at this time. */
  public static @Nullable RowViolation violation(
      int row,
      Quota quota,
      MetricDefinition metric,
      NamespaceDefinition namespace,
      long nowMillis) {
    if (metric.getSampled() || Namespaces.swapsWhenFull(metric)) {
      return badQuota(
          row,
          "metric",
          metric.getName(),
          "a metric without sampled or when_full, because a maximum needs exact counts");
    }
    if (!AmountRules.sumsExactly(metric)) {
      return badQuota(
          row,
          "metric",
          metric.getName(),
          "a fixed_window or sliding_window metric, with a maximum");
    }
    int limits = quota.getLimitsCount();
    if (limits > QuotaText.MAX_LIMITS
        || (limits > 0
            && ((quota.getMaximum() | quota.getPerValue() | quota.getLastMillis()) != 0
                || QuotaDates.areIn(quota)))) {
      return badQuota(row, "limits", limits + " elements", QuotaText.LIMITS_RULE);
    }
    RowViolation violation = null;
    for (Quota limit : QuotaResults.limits(quota)) {
      violation =
          violation == null ? limitViolation(row, limit, metric, namespace, nowMillis) : violation;
    }
    return violation;
  }

  private static @Nullable RowViolation limitViolation(
      int row,
      Quota quota,
      MetricDefinition metric,
      NamespaceDefinition namespace,
      long nowMillis) {
    if (quota.getLimitsCount() > 0) {
      return badQuota(row, "limits", "nested", QuotaText.LIMITS_RULE);
    }
    if (quota.getMaximum() < 0) {
      return badQuota(
          row, "maximum", Decimals.of(quota.getMaximum(), metric.getScale()), "at least 0");
    }
    if (QuotaDates.areIn(quota)) {
      return datesViolation(row, quota, metric, namespace, nowMillis);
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

  /** The caller computes the dates by its own clock, so they may miss the present by a little. */
  private static @Nullable RowViolation datesViolation(
      int row,
      Quota quota,
      MetricDefinition metric,
      NamespaceDefinition namespace,
      long nowMillis) {
    if (quota.getPerValue() != 0 || quota.getLastMillis() != 0) {
      return badQuota(row, "start", "set", "none, with per or last");
    }
    if (metric.hasSlidingWindow()) {
      return badQuota(row, "metric", metric.getName(), "a fixed_window metric, with start and end");
    }
    QuotaDates dates;
    try {
      dates = QuotaDates.of(quota);
    } catch (IllegalArgumentException invalid) {
      String message = String.valueOf(invalid.getMessage());
      return BatchValidator.violation(
          row,
          ErrorReason.ERROR_REASON_BAD_QUOTA,
          message.substring(0, message.indexOf(':')),
          message);
    }
    Calendar calendar = Namespaces.calendar(namespace);
    long elapsed = nowMillis - dates.startMillis(calendar);
    String current = "the period that includes today, in the namespace's time zone";
    if (elapsed < -BatchValidator.MAX_AHEAD_MILLIS) {
      return badQuota(row, "start", dates.start(), current);
    }
    if (nowMillis - dates.endMillis(calendar) >= BatchValidator.MAX_AHEAD_MILLIS) {
      return badQuota(row, "end", dates.end(), "the day after " + current);
    }
    long retention = Namespaces.dayRetentionMillis(namespace);
    return dates.endMillis(calendar) - dates.startMillis(calendar) + DAY_MILLIS <= retention
        ? null
        : badQuota(
            row,
            "start",
            dates.start(),
            "a period that is shorter than the retention of days, "
                + DurationText.format(retention));
  }
}
