package org.tallyring.client;

import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.tallyring.proto.v1.ErrorReason;

/**
 * The result of {@link TallyringClient#decide}. Of several limits, it describes the one that
 * rejects for longest, or else the one with the least remaining. Immutable.
 */
public final class Decision {

  /** The largest integer of an HTTP structured field. */
  private static final long MAX_HEADER_INTEGER = 999_999_999_999_999L;

  private final boolean allowed;
  private final long count;
  private final long remaining;
  private final Optional<Instant> resetTime;
  private final Optional<TallyringException> failure;
  private final Optional<Duration> retryAfter;
  private final Optional<Duration> resetAfter;

  /** -1 if the call was in minor units, and the lookup of its metric failed. */
  private final int scale;

  /** Takes the count and the remainder in minor units. */
  Decision(
      boolean allowed,
      long count,
      long remaining,
      Optional<Instant> resetTime,
      Optional<TallyringException> failure,
      Optional<Duration> retryAfter,
      Optional<Duration> resetAfter,
      int scale) {
    this.allowed = allowed;
    this.count = count;
    this.remaining = remaining;
    this.resetTime = resetTime;
    this.failure = failure;
    this.retryAfter = retryAfter;
    this.resetAfter = resetAfter;
    this.scale = scale;
  }

  /**
   * Whether the increment counted, now or earlier under its event id. After a failure, whether the
   * quota fails open.
   */
  public boolean allowed() {
    return allowed;
  }

  /**
   * The key's count in the window or span, in major units; 0 after a failure.
   *
   * @throws TallyringException if the quota is in minor units and the scale is unknown (NOT_READY)
   */
  public BigDecimal decimalCount() {
    return decimal(count);
  }

  /** The maximum minus {@link #decimalCount}, and at least 0; 0 after a failure. */
  public BigDecimal decimalRemaining() {
    return decimal(remaining);
  }

  /**
   * The end of the window, or when the oldest increment leaves the span; empty if the count never
   * falls.
   */
  public Optional<Instant> resetTime() {
    return resetTime;
  }

  /** Why the cluster made no decision. If it is in doubt, the increment may still count. */
  public Optional<TallyringException> failure() {
    return failure;
  }

  /**
   * How long until the denied increment would pass; empty if it never will, if it was allowed, and
   * after a failure.
   */
  public Optional<Duration> retryAfter() {
    return retryAfter;
  }

  /** The HTTP headers {@code RateLimit} and {@code Retry-After}; none after a failure. */
  public Map<String, String> headers() {
    Map<String, String> headers = new LinkedHashMap<>();
    if (failure().isEmpty() && scale >= 0) {
      String reset = retryAfter.or(() -> resetAfter).map(wait -> ";t=" + seconds(wait)).orElse("");
      long units = Math.min(decimalRemaining().longValue(), MAX_HEADER_INTEGER);
      headers.put("RateLimit", "\"default\";r=" + units + reset);
    }
    retryAfter.ifPresent(wait -> headers.put("Retry-After", Long.toString(seconds(wait))));
    return headers;
  }

  @Override
  public String toString() {
    return (allowed ? "allowed " : "denied ")
        + failure.map(Object::toString).orElse(headers().toString());
  }

  private BigDecimal decimal(long minorUnits) {
    Arguments.reject(
        ErrorReason.ERROR_REASON_NOT_READY,
        scale < 0 ? "no server returned the metric's scale. Use a decimal maximum" : null);
    return BigDecimal.valueOf(minorUnits, scale);
  }

  private static long seconds(Duration wait) {
    return wait.plusMillis(999).toSeconds();
  }
}
