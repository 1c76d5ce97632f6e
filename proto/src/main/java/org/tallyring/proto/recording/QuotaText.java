package org.tallyring.proto.recording;

import com.google.common.base.Strings;
import com.google.common.collect.ImmutableList;
import com.google.common.collect.Lists;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.time.DurationText;
import org.tallyring.proto.v1.LimitedDelta;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.Quota;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.window.Windows;

/** Parses and formats quotas as REST and the command line write them. */
public final class QuotaText {

  /** The calendar windows of a quota. */
  public static final ImmutableList<Window> WINDOWS =
      ImmutableList.of(
          Window.WINDOW_MINUTE,
          Window.WINDOW_HOUR,
          Window.WINDOW_DAY,
          Window.WINDOW_WEEK,
          Window.WINDOW_MONTH,
          Window.WINDOW_ALL);

  /** The names of those windows, for error messages. */
  public static final String WINDOW_RULE = "minute, hour, day, week, month or all";

  /** The most limits of one increment. */
  public static final int MAX_LIMITS = 8;

  /** The form of several limits, for error messages. */
  public static final String LIMITS_RULE =
      "1 to " + MAX_LIMITS + " limits, each a maximum with its period, and no other maximum";

  /** Explains why a quota with expired counts cannot be decided. */
  public static final String NOT_RETAINED =
      "the start of the quota's period expired before the retention was raised. Until the next"
          + " period, use a later start or a shorter period";

  /** A span of this many buckets includes at most 5% more time than it should. */
  private static final int PRECISE_BUCKETS = 20;

  private QuotaText() {}

  /**
   * Builds a limit, without its delta, for a request with {@code major_units}. The shards check the
   * bounds.
   *
   * @throws IllegalArgumentException with a message that starts with the name of the invalid field
   */
  public static LimitedDelta parse(
      @Nullable String maximum,
      @Nullable String per,
      @Nullable String last,
      @Nullable String start,
      @Nullable String end) {
    if (maximum == null) {
      throw invalid("maximum", "none", "a number, because a period belongs to a quota");
    }
    LimitedDelta.Builder limited =
        LimitedDelta.newBuilder()
            .setMaximum(
                Decimals.amount(
                    Decimals.parse(maximum)
                        .orElseThrow(() -> invalid("maximum", maximum, "a number"))));
    if (start != null || end != null) {
      if (per != null || last != null) {
        throw invalid(
            per == null ? "last" : "per",
            per == null ? String.valueOf(last) : per,
            "none, with start and end");
      }
      QuotaDates dates = QuotaDates.parse(Strings.nullToEmpty(start), Strings.nullToEmpty(end));
      return limited
          .setStartDate(dates.start().toString())
          .setEndDate(dates.end().toString())
          .build();
    }
    if (last == null) {
      return limited
          .setPer(
              WINDOWS.stream()
                  .filter(window -> Windows.name(window).equals(per))
                  .findAny()
                  .orElseThrow(() ->
                      invalid(
                          "per",
                          per == null ? "none" : per,
                          WINDOW_RULE + "; or a span in last; or start and end")))
          .build();
    }
    if (per != null) {
      throw invalid("per", per, "either per or last, not both");
    }
    try {
      return limited.setLastMillis(DurationText.parse(last).toMillis()).build();
    } catch (IllegalArgumentException malformed) {
      throw invalid("last", last, DurationText.RULE);
    }
  }

  /** For example {@code 100 per month} or {@code 5 in the last 1m}. */
  public static String format(Quota quota, int scale) {
    if (quota.getLimitsCount() > 0) {
      return String.join(
          " and ", Lists.transform(quota.getLimitsList(), each -> format(each, scale)));
    }
    return Decimals.of(quota.getMaximum(), scale)
        + switch (quota.getPer()) {
          case WINDOW_UNSPECIFIED ->
              QuotaDates.areIn(quota)
                  ? " from " + quota.getStartDate() + " until " + quota.getEndDate()
                  : " in the last " + DurationText.format(Duration.ofMillis(quota.getLastMillis()));
          case WINDOW_ALL -> " in total";
          default -> " per " + Windows.name(quota.getPer());
        };
  }

  /** Explains that a span is too short for a metric's buckets; empty if none is. */
  public static String warning(Quota quota, MetricDefinition metric) {
    for (Quota limit : QuotaResults.limits(quota)) {
      long span = limit.getLastMillis();
      if (span > Namespaces.horizonMillis(metric)
          && span < PRECISE_BUCKETS * Namespaces.bucketWidth(metric).millis()) {
        return ("a span of %s also counts up to %s of older calls, so it can reject callers under"
                + " the maximum. Give metric %s a horizon that covers the span, or smaller buckets")
            .formatted(DurationText.format(span), Namespaces.bucketWidth(metric), metric.getName());
      }
    }
    return "";
  }

  static IllegalArgumentException invalid(String field, String value, String rule) {
    return new IllegalArgumentException(field + ": " + value + " (expected: " + rule + ")");
  }
}
