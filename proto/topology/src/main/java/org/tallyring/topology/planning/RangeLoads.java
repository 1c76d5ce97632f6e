package org.tallyring.topology.planning;

import java.util.Arrays;

/**
 * The measured load of each range. Immutable.
 *
 * <p>A range's load is the sum of its share of the cluster's increments (CPU) and its share of the
 * cluster's bytes (memory). A component whose cluster total is negligible is ignored, so that no
 * range moves for an imbalance without effect.
 */
public final class RangeLoads {

  /** Rates are ignored below this total of increments/s, which takes about 25% of one core. */
  static final long MIN_TOTAL_RATE = 10_000;

  /** Sizes are ignored below this total of bytes. */
  static final long MIN_TOTAL_BYTES = 64L << 20;

  /** The cost of all of the cluster's increments, or all of its bytes. */
  private static final double TOTAL_COST = 1_000_000;

  private final long[] costs;

  private RangeLoads(long[] costs) {
    this.costs = costs;
  }

  /**
   * Creates loads from measurements.
   *
   * @param incrementsPerSecond the rate of each range, by id
   * @param bytes the size of each range, by id
   * @throws IllegalArgumentException if the arrays differ in length
   */
  public static RangeLoads of(long[] incrementsPerSecond, long[] bytes) {
    if (incrementsPerSecond.length != bytes.length) {
      throw new IllegalArgumentException(
          "bytes: " + bytes.length + " ranges (expected: " + incrementsPerSecond.length + ")");
    }
    long[] costs = new long[bytes.length];
    addShares(incrementsPerSecond, MIN_TOTAL_RATE, costs);
    addShares(bytes, MIN_TOTAL_BYTES, costs);
    return new RangeLoads(costs);
  }

  private static void addShares(long[] amounts, long minTotal, long[] costs) {
    long total = Arrays.stream(amounts).sum();
    if (total >= minTotal) {
      for (int range = 0; range < amounts.length; range++) {
        costs[range] += (long) (TOTAL_COST * amounts[range] / total);
      }
    }
  }

  int rangeCount() {
    return costs.length;
  }

  /**
   * Returns a range's cost, in millionths of the cluster's increments plus millionths of its bytes.
   */
  long costOf(int range) {
    return costs[range];
  }
}
