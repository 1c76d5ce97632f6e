package org.tallyring.client.loop;

import java.time.Duration;
import java.util.random.RandomGenerator;

/**
 * Exponential backoff with jitter. The limit doubles up to a maximum, and each delay is random
 * between half the limit and the limit.
 *
 * <p>Jitter keeps clients that lost the same server from reconnecting together. The lower bound
 * guarantees a minimum gap between attempts. Not thread-safe.
 */
public final class Backoff {

  private final long firstNanos;
  private final long maxNanos;
  private final RandomGenerator random;
  private long nextNanos;

  /** Creates a backoff that grows from {@code first} to {@code max}. */
  public Backoff(Duration first, Duration max, RandomGenerator random) {
    firstNanos = first.toNanos();
    maxNanos = max.toNanos();
    if (firstNanos < 2 || maxNanos < firstNanos) {
      throw new IllegalArgumentException(
          "first: " + first + " (expected: positive and at most " + max + ")");
    }
    this.random = random;
    nextNanos = firstNanos;
  }

  /** Returns the next delay. */
  public Duration next() {
    long limit = nextNanos;
    nextNanos = limit > maxNanos / 2 ? maxNanos : limit * 2;
    return Duration.ofNanos(limit / 2 + random.nextLong(limit - limit / 2 + 1));
  }

  /** Restarts from the first delay, after a success. */
  public void reset() {
    nextNanos = firstNanos;
  }
}
