package org.tallyring.shardserver.failure;

import java.time.Duration;

/**
 * Decides whether one peer has failed, from the times of its heartbeat responses. Pure, and not
 * thread-safe.
 *
 * <p>Silence is counted in checks, not in time: after a pause of this process, the responses have
 * arrived but are still unread. The timeout grows with recent delays, so that an overloaded machine
 * fails over less readily than an idle one. A peer that refuses connections has exited, and gets no
 * timeout.
 */
final class FailureDetector {

  static final int CHECKS_PER_TIMEOUT = 4;

  private static final long MAX_TIMEOUT_NANOS = Duration.ofSeconds(6).toNanos();

  /** A longer delay is an outage, and says nothing about the load. */
  private static final long MAX_DELAY_NANOS = Duration.ofSeconds(3).toNanos();

  /**
   * A peer that has started or resumed is slow at first, and gets the longest timeout this long.
   */
  private static final long WARM_UP_NANOS = Duration.ofSeconds(10).toNanos();

  /** Until this long after a start, each slow response begins the warm-up again. */
  private static final long SLOW_START_NANOS = Duration.ofSeconds(20).toNanos();

  private static final double HALF_LIFE_NANOS = (double) Duration.ofSeconds(20).toNanos();

  /** The timeout as a multiple of the longest recent delay. */
  private static final int DELAY_FACTOR = 3;

  private final long minTimeoutNanos;
  private final long intervalNanos;

  private final long startedAt;
  private long respondedAt;
  private long warmAt;
  private int silentChecks;
  private boolean hasResponded;
  private boolean exited;
  private boolean timedOut;

  /** The longest recent delay, decayed to {@link #respondedAt}. */
  private double delayNanos;

  FailureDetector(Duration minTimeout, long now) {
    minTimeoutNanos = minTimeout.toNanos();
    intervalNanos = minTimeoutNanos / CHECKS_PER_TIMEOUT;
    startedAt = now;
    respondedAt = now;
    warmAt = now + WARM_UP_NANOS;
  }

  void responded(long now) {
    long elapsed = now - respondedAt;
    long delay = elapsed - intervalNanos;
    delayNanos *= Math.pow(0.5, elapsed / HALF_LIFE_NANOS);
    boolean startsSlowly =
        !isWarm() && now - startedAt < SLOW_START_NANOS && delay > minTimeoutNanos / 2;
    if (delay > MAX_DELAY_NANOS || startsSlowly) {
      warmAt = now + WARM_UP_NANOS;
    } else if (isWarm()) {
      delayNanos = Math.max(delayNanos, (double) delay);
    }
    respondedAt = now;
    silentChecks = 0;
    hasResponded = true;
    exited = false;
    timedOut = false;
  }

  long respondedAt() {
    return respondedAt;
  }

  /** Records a failed connection attempt. Before its first response, the peer may be starting. */
  void refused() {
    exited = hasResponded;
  }

  /** Whether the peer has been silent for over half of the minimum timeout. */
  boolean isLate() {
    return !exited && silentChecks > CHECKS_PER_TIMEOUT / 2;
  }

  /**
   * Whether the peer is suspected. Call {@value #CHECKS_PER_TIMEOUT} times per minimum timeout.
   *
   * @param allLate whether several peers are monitored, and all are late. The cause is then
   *     probably a load spike, which past delays could not predict
   */
  boolean check(boolean allLate) {
    long timeout =
        isWarm() && !allLate
            ? Math.min(MAX_TIMEOUT_NANOS, (long) (DELAY_FACTOR * delayNanos))
            : MAX_TIMEOUT_NANOS;
    silentChecks++;
    timedOut |= silentChecks * intervalNanos > Math.max(minTimeoutNanos, timeout);
    return exited || timedOut;
  }

  private boolean isWarm() {
    return respondedAt - warmAt >= 0;
  }
}
