package org.tallyring.shardserver.engine.state;

import java.util.Arrays;
import java.util.Optional;
import java.util.function.ToLongFunction;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import org.tallyring.topology.window.Interval;

/**
 * The bound of an anomaly rule before storage format 6, with which older journals replay: the
 * median of the positive counts of earlier weeks, plus multiples of their median absolute
 * deviation.
 */
record Format5Baseline(double median, double deviation) {

  private static final int MIN_WEEKS = 2;

  /** Scales a median absolute deviation to a standard deviation. */
  private static final double MAD_TO_STANDARD_DEVIATION = 1.4826;

  /** Empty if too few weeks have counts. */
  static Optional<Format5Baseline> of(Interval hour, int weeks, ToLongFunction<Interval> counts) {
    double[] found =
        IntStream.rangeClosed(1, weeks)
            .mapToObj(hour::weeksBefore)
            .mapToLong(counts)
            .filter(count -> count > 0)
            .asDoubleStream()
            .toArray();
    if (found.length < MIN_WEEKS) {
      return Optional.empty();
    }
    double median = medianOf(Arrays.stream(found));
    double distance = medianOf(Arrays.stream(found).map(count -> Math.abs(count - median)));
    return Optional.of(
        new Format5Baseline(
            median, Math.max(MAD_TO_STANDARD_DEVIATION * distance, Math.sqrt(median))));
  }

  private static double medianOf(DoubleStream numbers) {
    double[] sorted = numbers.sorted().toArray();
    return (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2;
  }

  boolean isExceeded(long count, double deviations) {
    return (double) count > median + deviations * deviation;
  }
}
