package org.tallyring.shardserver.quota;

/**
 * Rate limits increments, and computes retry delays. Callers supply the time, in nanoseconds. Not
 * thread-safe.
 *
 * <p>Batches have any size, so a whole batch is admitted while any token is left, and the debt is
 * repaid before the next. Unused tokens accumulate for up to one second.
 *
 * <p>Retry delays are staggered. Otherwise all rejected callers would return as soon as one fits,
 * and be rejected again.
 */
final class TokenBucket {

  private static final double SECOND = 1e9;

  /** The maximum debt after a batch of any size, in seconds. */
  private static final double MAX_DEBT_SECONDS = 60;

  /** The maximum delay caused by other waiting callers, in seconds. */
  private static final double MAX_QUEUE_SECONDS = 5;

  private final long limit;
  private double rate;
  private double tokens;
  private long atNanos;

  /** The next free retry slot, in seconds after {@link #atNanos}. */
  private double queue;

  /**
   * Creates a full bucket.
   *
   * @param limit the maximum increments per second
   */
  TokenBucket(long limit, long nowNanos) {
    this.limit = limit;
    this.rate = limit;
    this.tokens = limit;
    this.atNanos = nowNanos;
  }

  long limit() {
    return limit;
  }

  /** The number of tokens overdrawn and not yet repaid. */
  long debt(long nowNanos) {
    advance(nowNanos);
    return (long) Math.ceil(Math.max(0, -tokens));
  }

  /** Sets the refill rate, keeping the current tokens. */
  void refill(double perSecond, long nowNanos) {
    advance(nowNanos);
    rate = perSecond;
  }

  /** How long increments have to wait, in nanoseconds; 0 if they may be taken now. */
  long waitNanos(long increments, long nowNanos) {
    advance(nowNanos);
    if (tokens > 0) {
      return 0;
    }
    // The rate is a share that changes every second, so a wait computed from it soon is wrong.
    double repayment = Math.min(-tokens / rate, Math.max(1, -tokens / limit));
    double wait = Math.max(queue, repayment);
    queue = Math.min(wait + increments / rate, Math.max(wait, MAX_QUEUE_SECONDS));
    // Round up, so that the balance is positive by then.
    return (long) (wait * SECOND) + 1;
  }

  /** Takes tokens, going into debt if necessary. */
  void take(long increments, long nowNanos) {
    advance(nowNanos);
    tokens = Math.max(tokens - increments, -MAX_DEBT_SECONDS * limit);
  }

  private void advance(long nowNanos) {
    double seconds = (nowNanos - atNanos) / SECOND;
    atNanos = nowNanos;
    tokens = Math.min(limit, tokens + seconds * rate);
    queue = Math.max(0, queue - seconds);
  }
}
