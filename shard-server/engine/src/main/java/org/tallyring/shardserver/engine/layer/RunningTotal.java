package org.tallyring.shardserver.engine.layer;

/**
 * Arithmetic for a bucket's running total, which saves scanning its counts. After a 64-bit overflow
 * the total stays {@link #UNKNOWN}, and callers must sum the counts.
 */
public final class RunningTotal {

  /** Marks a total that is not available. */
  public static final long UNKNOWN = Long.MIN_VALUE;

  private RunningTotal() {}

  /** Adds two totals. Returns {@link #UNKNOWN} if either is unknown or the sum overflows. */
  public static long add(long total, long other) {
    long sum = total + other;
    return total == UNKNOWN || other == UNKNOWN || overflow(total, other, sum) < 0 ? UNKNOWN : sum;
  }

  /** The sum of {@code deltas[i]} for each {@code i} in {@code [from, to)}. */
  public static long of(long[] deltas, int from, int to) {
    long total = 0;
    long overflow = 0;
    for (int i = from; i < to; i++) {
      long sum = total + deltas[i];
      overflow |= overflow(total, deltas[i], sum);
      total = sum;
    }
    return overflow < 0 ? UNKNOWN : total;
  }

  /** Negative if the sum's sign differs from that of both operands. */
  private static long overflow(long total, long other, long sum) {
    return (total ^ sum) & (other ^ sum);
  }
}
