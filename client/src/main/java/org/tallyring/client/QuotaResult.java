package org.tallyring.client;

import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The decision on an increment with a {@link Quota}. Of several limits, it describes the one that
 * rejects for longest, or else the one with the least remaining.
 *
 * @param allowed whether the increment counted, now or earlier under its event id. After a failure,
 *     whether the quota fails open
 * @param count the key's count in the window or span, in minor units; 0 after a failure
 * @param remaining the maximum minus the count, and at least 0; 0 after a failure
 * @param resetTime the end of the window, or when the oldest increment leaves the span; empty if
 *     the count never falls
 * @param failure why the cluster made no decision. If it is in doubt, the increment may still count
 * @param retryAfter how long until the denied increment would pass; empty if it never will, if it
 *     was allowed, and after a failure
 * @param resetAfter how long after the decision {@code resetTime} is
 * @param scale as in {@link RecordedCount}
 */
public record QuotaResult(
    boolean allowed,
    long count,
    long remaining,
    Optional<Instant> resetTime,
    Optional<TallyringException> failure,
    Optional<Duration> retryAfter,
    Optional<Duration> resetAfter,
    int scale) {

  /** Creates a result with scale 0 and without durations. */
  public QuotaResult(
      boolean allowed,
      long count,
      long remaining,
      Optional<Instant> resetTime,
      Optional<TallyringException> failure) {
    this(allowed, count, remaining, resetTime, failure, Optional.empty(), Optional.empty(), 0);
  }

  /** The count in major units; see {@link RecordedCount#decimalCount}. */
  public BigDecimal decimalCount() {
    return RecordedCount.decimal(count, scale);
  }

  /** The remainder in major units; see {@link RecordedCount#decimalCount}. */
  public BigDecimal decimalRemaining() {
    return RecordedCount.decimal(remaining, scale);
  }

  /** The HTTP headers {@code RateLimit} and {@code Retry-After}; none after a failure. */
  public Map<String, String> headers() {
    Map<String, String> headers = new LinkedHashMap<>();
    if (failure.isEmpty() && scale >= 0) {
      String reset = retryAfter.or(() -> resetAfter).map(wait -> ";t=" + seconds(wait)).orElse("");
      headers.put("RateLimit", "\"default\";r=" + decimalRemaining().toBigInteger() + reset);
    }
    retryAfter.ifPresent(wait -> headers.put("Retry-After", Long.toString(seconds(wait))));
    return headers;
  }

  /** Ignores the durations and the scale, which the shorter constructor cannot set. */
  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof QuotaResult that
        && allowed == that.allowed
        && count == that.count
        && remaining == that.remaining
        && resetTime.equals(that.resetTime)
        && failure.equals(that.failure);
  }

  @Override
  public int hashCode() {
    return Objects.hash(allowed, count, remaining, resetTime, failure);
  }

  private static long seconds(Duration wait) {
    return wait.plusMillis(999).toSeconds();
  }
}
