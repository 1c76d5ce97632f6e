package org.tallyring.shardserver.ownership.quota;

/**
 * How many increments came in the last whole second. A pure function of the times that it is given,
 * in nanoseconds. Not thread-safe.
 */
final class RateMeter {

  private static final long SECOND = 1_000_000_000L;

  private long begunNanos;
  private long present;
  private long last;

  /** Nothing came so far. */
  RateMeter(long nowNanos) {
    begunNanos = nowNanos;
  }

  void add(long increments, long nowNanos) {
    pass(nowNanos);
    present += increments;
  }

  long perSecond(long nowNanos) {
    pass(nowNanos);
    return last;
  }

  private void pass(long nowNanos) {
    long passed = nowNanos - begunNanos;
    if (passed >= SECOND) {
      last = passed < 2 * SECOND ? present : 0;
      present = 0;
      begunNanos += passed / SECOND * SECOND;
    }
  }
}
