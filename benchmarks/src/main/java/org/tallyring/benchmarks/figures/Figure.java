package org.tallyring.benchmarks.figures;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.List;
import java.util.Locale;

/** One row of the table, with the value of every run. */
record Figure(String title, String unit, Comparison standalone, Comparison nodes) {

  static final String PER_SECOND = "/s";

  /**
   * The runs of one layout and of its Redis counterpart. A list is empty if it was not measured.
   */
  record Comparison(List<Double> tallyring, List<Double> redis) {

    double ratio() {
      return median(tallyring) / median(redis);
    }
  }

  boolean isThroughput() {
    return unit.equals(PER_SECOND);
  }

  /** Formats the median of the runs with its unit. */
  String format(List<Double> runs) {
    return runs.isEmpty() ? "" : round(median(runs), 2) + (isThroughput() ? "" : " ") + unit;
  }

  static double median(List<Double> runs) {
    List<Double> sorted = runs.stream().sorted().toList();
    return (sorted.get((sorted.size() - 1) / 2) + sorted.get(sorted.size() / 2)) / 2;
  }

  /** Formats a value with this many significant digits. */
  static String round(double value, int digits) {
    if (!Double.isFinite(value)) {
      return "unknown";
    }
    BigDecimal rounded = BigDecimal.valueOf(value).round(new MathContext(digits));
    return String.format(Locale.ROOT, "%,." + Math.max(0, rounded.scale()) + "f", rounded);
  }
}
