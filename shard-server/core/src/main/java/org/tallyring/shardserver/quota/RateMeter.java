package org.tallyring.shardserver.quota;

/**
 * Counts the increments of the last full second. Callers supply the time, in nanoseconds. Not
 * thread-safe.
 */
final class RateMeter {

  private static final long SECOND = 1_000_000_000L;

  private long begunNanos;
  private long current;
  private long last;

  RateMeter(long nowNanos) {
    begunNanos = nowNanos;
  }

  void add(long increments, long nowNanos) {
    advance(nowNanos);
    current += increments;
  }

  long perSecond(long nowNanos) {
    advance(nowNanos);
    return last;
  }

  /** Whether the rate is 0, and stays so without further increments. */
  boolean isIdle(long nowNanos) {
    return perSecond(nowNanos) == 0 && current == 0;
  }

  private void advance(long nowNanos) {
    long passed = nowNanos - begunNanos;
    if (passed >= SECOND) {
      last = passed < 2 * SECOND ? current : 0;
      current = 0;
      begunNanos += passed / SECOND * SECOND;
    }
  }
}
