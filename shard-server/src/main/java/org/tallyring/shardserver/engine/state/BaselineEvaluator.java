package org.tallyring.shardserver.engine.state;

import java.util.Arrays;
import java.util.OptionalLong;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.topology.window.Interval;

/*
 * What is usual
 * -------------
 * A shop is busy each Saturday afternoon, and that is no news. So the count of an hour is held against the
 * same hour of the same weekday in the weeks before: their median m, and how far they are from it, the
 * median deviation d. Medians, because one week with a sale must not make the next alarm impossible. 1.4826 d is the
 * standard deviation where counts are distributed normally; but of few weeks it is often too small or 0,
 * and a count that comes about by chance varies by its root in any case, so the root of m is the least.
 *
 * An hour that is under way is held against whole ones: it can only be more than usual, never less.
 * Weeks in which the key was not counted at that hour are left out, since nobody knows whether it existed;
 * with less than two weeks nothing is usual and nothing is told.
 */

/** A rule about hours that are busier than is usual for the weekday. */
final class BaselineEvaluator extends WindowEvaluator {

  private static final int DEFAULT_WEEKS = 4;
  private static final int FEWEST_WEEKS = 2;

  /** Makes a standard deviation of a median one. */
  private static final double OF_MEDIAN_DEVIATION = 1.4826;

  BaselineEvaluator(ThresholdRule rule, NamespaceCounts namespace) {
    super(rule, namespace);
  }

  @Override
  boolean crosses(MetricCounts metric, Interval time, int ofSlot, long before, long after) {
    if (after < limit() || after <= before) {
      return false;
    }
    long[] weeks = weeksBefore(metric, time, ofSlot);
    if (weeks.length < FEWEST_WEEKS) {
      return false;
    }
    double median = median(weeks);
    double[] distances = Arrays.stream(weeks).mapToDouble(n -> Math.abs(n - median)).toArray();
    double deviation = Math.max(OF_MEDIAN_DEVIATION * median(distances), Math.sqrt(median));
    double highestUsual = median + rule().getAboveUsual() * deviation;
    return after > highestUsual && (before <= highestUsual || before < limit());
  }

  @Override
  OptionalLong usual(MetricCounts metric, Interval time, int ofSlot) {
    return OptionalLong.of(Math.round(median(weeksBefore(metric, time, ofSlot))));
  }

  /** The counts of the same hour in the weeks before, but for those without one. */
  private long[] weeksBefore(MetricCounts metric, Interval time, int ofSlot) {
    int weeks = rule().hasWeeks() ? rule().getWeeks() : DEFAULT_WEEKS;
    long[] found = new long[weeks];
    int size = 0;
    for (int week = 1; week <= weeks; week++) {
      Interval hour = time.weeksBefore(week);
      long count = metric.keeps(hour) ? count(metric, hour, ofSlot) : 0;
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
