package org.tallyring.shardserver.ownership.quota;

/**
 * Holds increments to so many a second, and says how long those have to wait that are too many. A
 * pure function of the times that it is given, in nanoseconds. Not thread-safe.
 *
 * <p>Increments come in batches of any size, so a batch is taken whole while anything is left, and
 * what it takes too much is paid off before the next one. What was not used is kept for a second.
 *
 * <p>Those that have to wait are told one time after the other: each would otherwise come back with
 * all others as soon as there is room for one of them, and be refused again.
 */
final class TokenBucket {

  private static final double SECOND = 1e9;

  /** How many seconds are paid off at most after a batch, however large it was. */
  private static final double LONGEST_DEBT = 60;

  /** How many seconds anybody is told to wait at most for others that wait, too. */
  private static final double LONGEST_QUEUE = 5;

  private final long limit;
  private double rate;
  private double left;
  private long atNanos;

  /** In how many seconds from {@link #atNanos} the next one that has to wait may come. */
  private double queue;

  /**
   * Full.
   *
   * @param limit the most increments a second
   */
  TokenBucket(long limit, long nowNanos) {
    this.limit = limit;
    this.rate = limit;
    this.left = limit;
    this.atNanos = nowNanos;
  }

  long limit() {
    return limit;
  }

  /** How many increments were taken beyond what was left, and are yet to be paid off. */
  long debt(long nowNanos) {
    pass(nowNanos);
    return (long) Math.ceil(Math.max(0, -left));
  }

  /** From now on so many are added each second. What is left stays. */
  void refill(double perSecond, long nowNanos) {
    pass(nowNanos);
    rate = perSecond;
  }

  /** How long increments have to wait, in nanoseconds; 0 if they may be taken now. */
  long waitNanos(long increments, long nowNanos) {
    pass(nowNanos);
    if (left > 0) {
      return 0;
    }
    // The rate is a share that changes every second, so a wait computed from it soon is wrong.
    double repayment = Math.min(-left / rate, Math.max(1, -left / limit));
    double wait = Math.max(queue, repayment);
    queue = Math.min(wait + increments / rate, Math.max(wait, LONGEST_QUEUE));
    // By then there must be something left, and not nothing.
    return (long) (wait * SECOND) + 1;
  }

  /** Takes increments, whether there is room for them or not. */
  void take(long increments, long nowNanos) {
    pass(nowNanos);
    left = Math.max(left - increments, -LONGEST_DEBT * limit);
  }

  private void pass(long nowNanos) {
    double seconds = (nowNanos - atNanos) / SECOND;
    atNanos = nowNanos;
    left = Math.min(limit, left + seconds * rate);
    queue = Math.max(0, queue - seconds);
  }
}
