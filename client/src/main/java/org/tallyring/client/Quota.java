package org.tallyring.client;

import java.math.BigDecimal;
import java.time.Duration;
import java.time.LocalDate;
import java.util.List;
import java.util.StringJoiner;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.tallyring.client.recording.RowQuota;
import org.tallyring.proto.recording.QuotaText;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.window.Windows;
import org.tallyring.topology.window.WindowLevel;

/**
 * Limits on a key's count, for {@link TallyringClient#decide}. Immutable.
 *
 * <pre>{@code
 * Quota.last(new BigDecimal(10), Duration.ofSeconds(1))
 *     .and(Quota.per(new BigDecimal(10_000), WindowLevel.MONTH))
 *     .failOpen()
 * }</pre>
 *
 * <p>A {@code BigDecimal} is in major units, as in REST: with a scale of 2, 100 means 100.00. A
 * {@code long} is in minor units, where 100 means 1.00.
 *
 * <p>A refund cancels the key's latest charges up to its event time. Beyond the metric's horizon,
 * it also cancels later charges in its bucket or calendar window. A delta that rounds to 0 passes,
 * unless the count is already above the maximum.
 */
public final class Quota {

  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(1);

  private final RowQuota limit;
  private final Duration timeout;
  private final boolean failsOpen;

  private Quota(RowQuota limit, Duration timeout, boolean failsOpen) {
    this.limit = limit;
    this.timeout = timeout;
    this.failsOpen = failsOpen;
  }

  private static Quota of(long maximum, Window per, long lastMillis) {
    return of(
        org.tallyring.proto.v1.Quota.newBuilder()
            .setMaximum(maximum)
            .setPer(per)
            .setLastMillis(lastMillis));
  }

  private static Quota of(org.tallyring.proto.v1.Quota.Builder limit) {
    return new Quota(
        new RowQuota(List.of(limit.build()), List.of()), DEFAULT_TIMEOUT, /* failsOpen= */ false);
  }

  /**
   * A maximum in minor units for the current minute, hour, day or month in the namespace's time
   * zone, or for all time.
   */
  public static Quota per(long maximum, WindowLevel window) {
    return of(maximum, Windows.window(window), 0);
  }

  /** As {@link #per(long, WindowLevel)}, in major units. */
  public static Quota per(BigDecimal maximum, WindowLevel window) {
    return per(0, window).withMaximum(maximum);
  }

  /** A maximum in minor units for the current ISO week. */
  public static Quota perWeek(long maximum) {
    return of(maximum, Window.WINDOW_WEEK, 0);
  }

  /** As {@link #perWeek(long)}, in major units. */
  public static Quota perWeek(BigDecimal maximum) {
    return perWeek(0).withMaximum(maximum);
  }

  /** A maximum in minor units for a sliding span of at most 24 hours. */
  public static Quota last(long maximum, Duration span) {
    Arguments.requirePositive("span", span);
    return of(maximum, Window.WINDOW_UNSPECIFIED, Math.max(1, TimeUnit.MILLISECONDS.convert(span)));
  }

  /** As {@link #last(long, Duration)}, in major units. */
  public static Quota last(BigDecimal maximum, Duration span) {
    return last(0, span).withMaximum(maximum);
  }

  /**
   * A maximum in minor units for a billing period that includes today, in the namespace's time
   * zone.
   *
   * @param end the day on which the quota resets, at most 366 days after the start
   */
  public static Quota between(long maximum, LocalDate start, LocalDate end) {
    return of(
        org.tallyring.proto.v1.Quota.newBuilder()
            .setMaximum(maximum)
            .setStartDate(start.toString())
            .setEndDate(end.toString()));
  }

  /** As {@link #between(long, LocalDate, LocalDate)}, in major units. */
  public static Quota between(BigDecimal maximum, LocalDate start, LocalDate end) {
    return between(0, start, end).withMaximum(maximum);
  }

  private Quota withMaximum(BigDecimal maximum) {
    return new Quota(new RowQuota(limit.limits(), List.of(maximum)), timeout, failsOpen);
  }

  /**
   * Adds the limits of another quota, up to 8 in all. An increment counts only if it passes each.
   *
   * @throws TallyringException if the other has different units, or its own options (BAD_QUOTA)
   */
  public Quota and(Quota other) {
    Arguments.reject(
        ErrorReason.ERROR_REASON_BAD_QUOTA,
        isDecimal() == other.isDecimal()
            ? null
            : "maximum: a long and a BigDecimal (expected: one type for all limits)");
    Arguments.reject(
        ErrorReason.ERROR_REASON_BAD_QUOTA,
        other.failsOpen || !other.timeout.equals(DEFAULT_TIMEOUT)
            ? "timeout and failOpen apply to all limits. Call them on the result of and()"
            : null);
    return new Quota(
        new RowQuota(
            Stream.concat(limit.limits().stream(), other.limit.limits().stream()).toList(),
            Stream.concat(limit.decimals().stream(), other.limit.decimals().stream()).toList()),
        timeout,
        failsOpen);
  }

  /** Sets how long a call waits for the decision. The default is 1 second. */
  public Quota timeout(Duration limitOfCall) {
    Arguments.requirePositive("timeout", limitOfCall);
    return new Quota(limit, limitOfCall, failsOpen);
  }

  /** Allows a call that gets no decision in time. By default it is denied. */
  public Quota failOpen() {
    return new Quota(limit, timeout, /* failsOpen= */ true);
  }

  boolean isDecimal() {
    return !limit.decimals().isEmpty();
  }

  RowQuota toRowQuota() {
    return limit;
  }

  long timeoutNanos() {
    return TimeUnit.NANOSECONDS.convert(timeout);
  }

  boolean failsOpen() {
    return failsOpen;
  }

  @Override
  public String toString() {
    StringJoiner all = new StringJoiner(" and ");
    for (int i = 0; i < limit.limits().size(); i++) {
      String text = QuotaText.format(limit.limits().get(i), 0);
      all.add(isDecimal() ? limit.decimals().get(i) + text.substring(text.indexOf(' ')) : text);
    }
    return all.toString();
  }
}
