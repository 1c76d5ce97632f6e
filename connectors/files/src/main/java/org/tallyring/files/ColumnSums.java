package org.tallyring.files;

import java.util.Arrays;

/** The approximate sums of the amount columns over some rows. Not thread-safe. */
final class ColumnSums {

  private static final double ROUNDING = 1e-9;

  /** Reports round their rows, and omit the smallest. */
  private static final double TOLERANCE = 0.02;

  /** Smaller integers are often equal by coincidence. */
  private static final double MIN_DISTINCTIVE = 100;

  private final double[] sums;
  private long rows;
  private boolean followsTotal;

  ColumnSums(int columns) {
    sums = new double[columns];
  }

  void add(double[] amounts) {
    rows++;
    for (int i = 0; i < sums.length; i++) {
      sums[i] += amounts[i];
    }
  }

  /**
   * Starts the group after a total. The table is then known to have totals, so one row suffices.
   */
  void startGroup() {
    followsTotal = true;
    rows = 0;
    Arrays.fill(sums, 0);
  }

  boolean isEmpty() {
    return rows == 0;
  }

  /** Whether a row has one of the sums. The weaker its name, the closer the match must be. */
  boolean match(TotalName name, double[] amounts) {
    if (rows < (name == TotalName.CERTAIN || (followsTotal && name == TotalName.WORD) ? 1 : 2)) {
      return false;
    }
    for (int i = 0; i < sums.length; i++) {
      double size = Math.abs(amounts[i]);
      double difference = Math.abs(amounts[i] - sums[i]);
      if (name == TotalName.PHRASE
          ? size >= MIN_DISTINCTIVE && difference < ROUNDING * size
          : difference < TOLERANCE * size) {
        return true;
      }
    }
    return false;
  }
}
