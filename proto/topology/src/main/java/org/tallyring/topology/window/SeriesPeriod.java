package org.tallyring.topology.window;

import java.time.Duration;
import java.util.Locale;

/** Computes the buckets of a time series, one per point. Pure functions. */
public final class SeriesPeriod {

  /** The maximum number of points in a series. */
  public static final int MAX_POINTS = 10_000;

  private SeriesPeriod() {}

  /**
   * Returns the buckets that overlap {@code [startMillis, endMillis)}.
   *
   * @param step the bucket level
   * @param width the base resolution
   * @throws IllegalArgumentException if a time is outside the years 1 to 9999, the end is not after
   *     the start, there would be more than {@value #MAX_POINTS} points, or the step is all time
   */
  public static Interval of(WindowLevel step, BucketWidth width, long startMillis, long endMillis) {
    if (step == WindowLevel.ALL) {
      throw new IllegalArgumentException(
          "step: all (expected: bucket, minute, hour, day or month)");
    }
    Moment.checked("start_time", startMillis);
    Moment.checked("end_time", endMillis);
    if (startMillis >= endMillis) {
      throw new IllegalArgumentException(
          "start_time: "
              + width.calendar().text(startMillis)
              + " (expected: before end_time, "
              + width.calendar().text(endMillis)
              + ")");
    }
    Interval period =
        new Interval(
            step, width, width.start(step, startMillis), width.endAtOrAfter(step, endMillis));
    int points = 0;
    for (long start = period.startMillis(); start < period.endMillis(); start = period.end(start)) {
      if (++points > MAX_POINTS) {
        throw new IllegalArgumentException(
            "start_time: "
                + width.calendar().text(startMillis)
                + " (expected: at most "
                + MAX_POINTS
                + " "
                + plural(step, width)
                + " before end_time, "
                + width.calendar().text(endMillis)
                + ")");
      }
    }
    return period;
  }

  /**
   * Returns the start of a period of a given length. As for a span, it is measured back from the
   * end of the last bucket. Days are measured in local time, so seven days are seven buckets.
   *
   * @throws IllegalArgumentException if the end is outside the years 1 to 9999
   */
  public static long start(WindowLevel step, BucketWidth width, Duration length, long endMillis) {
    long end = width.endAtOrAfter(step, Moment.checked("end_time", endMillis));
    Calendar calendar = width.calendar();
    long start =
        step.compareTo(WindowLevel.DAY) < 0
            ? end - length.toMillis()
            : calendar.firstAt(calendar.localTime(end - 1) + 1 - length.toMillis());
    // A length below one bucket means the last bucket, even if it does not reach back to the end.
    return length.toMillis() > 0 ? Math.min(start, endMillis - 1) : start;
  }

  /**
   * Returns the retained part of a period.
   *
   * @throws NotKeptException if all of it has expired
   */
  public static Interval kept(Interval period, KeptBuckets kept) {
    long from = kept.from(period.level());
    if (from >= period.endMillis()) {
      throw NotKeptException.tooOld(
          "end_time: " + period.width().calendar().text(period.endMillis()),
          period.level(),
          period.width().calendar(),
          from);
    }
    return new Interval(
        period.level(), period.width(), Math.max(period.startMillis(), from), period.endMillis());
  }

  private static String plural(WindowLevel level, BucketWidth width) {
    return level == WindowLevel.MINUTE && !width.isMinute()
        ? "buckets of " + width
        : level.name().toLowerCase(Locale.ROOT) + "s";
  }
}
