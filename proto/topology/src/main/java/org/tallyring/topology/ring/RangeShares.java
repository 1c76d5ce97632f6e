package org.tallyring.topology.ring;

/**
 * The number of ranges that a shard should own.
 *
 * <p>Its share is {@code rangeCount * weight / totalWeight}, which is rarely an integer. All
 * comparisons use integer arithmetic, so that every process gets the same result.
 *
 * @param rangeCount the number of ranges in the cluster
 * @param weight the shard's weight
 * @param totalWeight the sum of all shards' weights
 */
public record RangeShares(long rangeCount, long weight, long totalWeight) {

  /** The upper bound on a shard's ranges, in percent of its share. */
  public static final int BOUND_PERCENT = 110;

  /** Returns the share rounded down. No shard stays below it while another exceeds its share. */
  public int least() {
    return Math.toIntExact(rangeCount * weight / totalWeight);
  }

  /** Returns the share rounded up. A shard receives ranges up to this number. */
  public int most() {
    return Math.toIntExact(ceilDiv(rangeCount * weight, totalWeight));
  }

  /** Returns 110% of the share, rounded up. A shard above it gives up ranges. */
  public int bound() {
    return Math.toIntExact(ceilDiv(rangeCount * weight * BOUND_PERCENT, totalWeight * 100));
  }

  /**
   * Returns how far a number of ranges exceeds the share, in units of {@code 1 / totalWeight}
   * ranges; negative if it is below. The sum over all shards is 0 when every range has an owner.
   */
  public long excess(int ranges) {
    return ranges * totalWeight - rangeCount * weight;
  }

  private static long ceilDiv(long dividend, long divisor) {
    return (dividend + divisor - 1) / divisor;
  }
}
