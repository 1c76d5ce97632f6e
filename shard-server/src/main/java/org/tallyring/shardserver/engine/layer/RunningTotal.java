package org.tallyring.shardserver.engine.layer;

/**
 * The sum of a bucket's counts as one number that goes along with additions, so that nobody has to
 * look at every count for it. Where it would leave 64 bits it is {@link #UNKNOWN} from then on, and
 * whoever wants it adds the counts up.
 */
public final class RunningTotal {

  /** In place of a sum. */
  public static final long UNKNOWN = Long.MIN_VALUE;

  private RunningTotal() {}

  /** The sum of two sums. */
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

  /** Negative if a sum has another sign than both its parts. */
  private static long overflow(long total, long other, long sum) {
    return (total ^ sum) & (other ^ sum);
  }
}
