package org.tallyring.shardserver.engine.batch;

/**
 * Saturating sums of absolute values. No count can be farther from zero than the sum of its range's
 * absolute deltas, so one number per range can rule out overflow.
 */
public final class AbsoluteSum {

  private AbsoluteSum() {}

  /** Adds two non-negative sums, saturating at {@link Long#MAX_VALUE}. */
  public static long add(long sum, long other) {
    long total = sum + other;
    return total < 0 ? Long.MAX_VALUE : total;
  }

  /** The absolute value of a delta; {@link Long#MAX_VALUE} for {@link Long#MIN_VALUE}. */
  public static long of(long delta) {
    return delta == Long.MIN_VALUE ? Long.MAX_VALUE : Math.abs(delta);
  }
}
