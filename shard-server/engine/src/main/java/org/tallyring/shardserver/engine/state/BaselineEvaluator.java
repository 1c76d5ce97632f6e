package org.tallyring.shardserver.engine.state;

import java.util.Arrays;
import java.util.OptionalLong;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.topology.window.Interval;

/*
 * Traffic has a weekly pattern, so an hour's count is compared with the same hour and weekday in
 * earlier weeks, using their median m and median absolute deviation d. Medians keep one outlier,
 * such as a sale, from suppressing the next alert. 1.4826 d estimates the standard deviation of
 * normally distributed counts. With few weeks it is often too small or 0, so sqrt(m), the Poisson
 * noise of a count, is its lower bound.
 *
 * An open hour is compared with complete ones, so the rule detects only spikes, not drops. Weeks
 * without a positive count in that hour are skipped, because the key may not have existed. With
 * fewer than two weeks there is no baseline, and the rule does not fire.
 */

/** Evaluates a rule that fires when an hour's count exceeds its weekly baseline. */
final class BaselineEvaluator extends WindowEvaluator {

  private static final int DEFAULT_WEEKS = 4;
  private static final int MIN_WEEKS = 2;

  /** Scales a median absolute deviation to a standard deviation. */
  private static final double MAD_TO_STANDARD_DEVIATION = 1.4826;

  BaselineEvaluator(ThresholdRule rule, NamespaceCounts namespace) {
    super(rule, namespace);
  }

  @Override
  boolean crosses(MetricCounts metric, Interval time, int keySlot, long before, long after) {
    if (after < limit() || after <= before) {
      return false;
    }
    long[] weeks = weeksBefore(metric, time, keySlot);
    if (weeks.length < MIN_WEEKS) {
      return false;
    }
    double median = median(weeks);
    double[] distances = Arrays.stream(weeks).mapToDouble(n -> Math.abs(n - median)).toArray();
    double deviation = Math.max(MAD_TO_STANDARD_DEVIATION * median(distances), Math.sqrt(median));
    double threshold = median + rule().getAboveUsual() * deviation;
    return after > threshold && (before <= threshold || before < limit());
  }

  @Override
  OptionalLong baseline(MetricCounts metric, Interval time, int keySlot) {
    return OptionalLong.of(Math.round(median(weeksBefore(metric, time, keySlot))));
  }

  /** The positive, retained counts of the same hour in earlier weeks. */
  private long[] weeksBefore(MetricCounts metric, Interval time, int keySlot) {
    int weeks = rule().hasWeeks() ? rule().getWeeks() : DEFAULT_WEEKS;
    long[] found = new long[weeks];
    int size = 0;
    for (int week = 1; week <= weeks; week++) {
      Interval hour = time.weeksBefore(week);
      long count = metric.reads().keeps(hour) ? count(metric, hour, keySlot) : 0;
      if (count > 0) {
        found[size++] = count;
      }
    }
    return Arrays.copyOf(found, size);
  }

  private static double median(long[] numbers) {
    return median(Arrays.stream(numbers).asDoubleStream().toArray());
  }

  private static double median(double[] numbers) {
    double[] sorted = numbers.clone();
    Arrays.sort(sorted);
    int middle = sorted.length / 2;
    return sorted.length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
  }
}
