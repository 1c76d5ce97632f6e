package org.tallyring.query.plan;

import com.google.common.math.LongMath;
import java.time.Duration;
import org.tallyring.proto.time.DurationText;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.SeriesPeriod;
import org.tallyring.topology.window.TimeSelection;
import org.tallyring.topology.window.WindowLevel;

/**
 * Steps of a given length, made of the longest buckets that divide it. They start at multiples of
 * that length on the zone's clock, so they do not move with the time of a query.
 */
record StepLength(long millis, WindowLevel level, BucketWidth width) {

  private static final long HOUR_MILLIS = Duration.ofHours(1).toMillis();
  private static final long DAY_MILLIS = Duration.ofDays(1).toMillis();
  private static final long WEEK_MILLIS = 7 * DAY_MILLIS;
  private static final long FIRST_MONDAY_MILLIS = 4 * DAY_MILLIS;

  /**
   * Chooses the buckets.
   *
   * @param base the base resolution
   * @throws IllegalArgumentException if no buckets, or too many, add up to the length
   */
  static StepLength of(Duration length, BucketWidth base) {
    if (!TimeSelection.isSpan(length)) {
      throw new IllegalArgumentException(
          "step: " + length + " (expected: " + TimeSelection.SPAN_RULE + ")");
    }
    long millis = length.toMillis();
    long bucket = LongMath.gcd(millis, HOUR_MILLIS);
    if (millis % base.millis() != 0) {
      throw new IllegalArgumentException(
          "step: %s (expected: a multiple of the metric's buckets of %s)"
              .formatted(DurationText.format(millis), base));
    }
    if (millis / bucket > SeriesPeriod.MAX_POINTS) {
      throw new IllegalArgumentException(
          "step: %s (expected: whole hours, for a step this long)"
              .formatted(DurationText.format(millis)));
    }
    WindowLevel level =
        millis % DAY_MILLIS == 0
            ? WindowLevel.DAY
            : bucket == HOUR_MILLIS ? WindowLevel.HOUR : WindowLevel.MINUTE;
    return new StepLength(millis, level, new BucketWidth(bucket, base.calendar()));
  }

  /**
   * The step that contains a time. It follows the buckets, because a local time can be skipped or
   * repeated.
   */
  Interval containing(long timeMillis) {
    long start = width.start(level, timeMillis);
    long end = width.end(level, start);
    long step = number(start);
    while (number(width.previous(level, start)) == step) {
      start = width.previous(level, start);
    }
    while (number(end) == step) {
      end = width.end(level, end);
    }
    return new Interval(level, width, start, end);
  }

  private long number(long bucketStartMillis) {
    return Math.floorDiv(width.calendar().localTime(bucketStartMillis) - origin(), millis);
  }

  private long origin() {
    return millis % WEEK_MILLIS == 0 ? FIRST_MONDAY_MILLIS : 0;
  }
}
