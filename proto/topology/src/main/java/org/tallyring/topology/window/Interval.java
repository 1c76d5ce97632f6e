package org.tallyring.topology.window;

import org.jspecify.annotations.Nullable;

/**
 * A run of whole buckets of one level, from which every count query is served. A tumbling window is
 * an interval of one bucket, and a sliding span is one of several.
 *
 * @param level the bucket level
 * @param width defines the bucket boundaries; normalized to one minute above the finest level,
 *     where the length is irrelevant
 * @param startMillis the start of the first bucket, in epoch milliseconds; 0 for {@link
 *     WindowLevel#ALL}
 * @param endMillis the exclusive end of the last bucket; {@link Long#MAX_VALUE} for {@link
 *     WindowLevel#ALL}
 */
public record Interval(WindowLevel level, BucketWidth width, long startMillis, long endMillis) {

  private static final long DAY_MILLIS = 24 * 3_600_000L;

  /**
   * Checks that the start and end are bucket boundaries.
   *
   * @throws IllegalArgumentException if they are not, or the interval is empty
   */
  public Interval {
    width = level == WindowLevel.MINUTE ? width : BucketWidth.MINUTE.in(width.calendar());
    boolean whole =
        width.start(level, startMillis) == startMillis
            && endMillis > startMillis
            && (level == WindowLevel.ALL
                ? endMillis == Long.MAX_VALUE
                : width.start(level, endMillis) == endMillis);
    if (!whole) {
      throw new IllegalArgumentException(
          "interval: ["
              + startMillis
              + ", "
              + endMillis
              + ") (expected: at least one whole "
              + (level == WindowLevel.MINUTE
                  ? "bucket of " + width
                  : width.calendar() + " " + level)
              + ")");
    }
  }

  /** Creates an interval in UTC, with a base resolution of one minute. */
  public Interval(WindowLevel level, long startMillis, long endMillis) {
    this(level, BucketWidth.MINUTE, startMillis, endMillis);
  }

  /** The one bucket that starts at {@code startMillis}, in UTC. */
  public static Interval window(WindowLevel level, long startMillis) {
    return new Interval(level, startMillis, level.end(startMillis));
  }

  /** The buckets of a level between two times; null if these are not boundaries of such buckets. */
  public static @Nullable Interval between(
      WindowLevel level, BucketWidth width, long startMillis, long endMillis) {
    boolean isWhole =
        startMillis < endMillis
            && width.start(level, startMillis) == startMillis
            && width.start(level, endMillis) == endMillis;
    return isWhole ? new Interval(level, width, startMillis, endMillis) : null;
  }

  /**
   * Returns the number of buckets.
   *
   * @throws ArithmeticException if there are 2^31 or more
   */
  public int size() {
    if (level == WindowLevel.ALL) {
      return 1;
    }
    if (level == WindowLevel.MONTH || !width.calendar().isUtc()) {
      int buckets = 0;
      for (long start = startMillis; start < endMillis; start = end(start)) {
        buckets++;
      }
      return buckets;
    }
    return Math.toIntExact((endMillis - startMillis) / (end(startMillis) - startMillis));
  }

  /** Returns whether this is a single bucket, so that nothing has to be summed. */
  public boolean isWindow() {
    return end(startMillis) == endMillis;
  }

  /** The end, exclusive, of the bucket that starts at {@code bucketStartMillis}. */
  public long end(long bucketStartMillis) {
    return width.end(level, bucketStartMillis);
  }

  /**
   * Returns the same number of buckets immediately before these.
   *
   * @throws IllegalStateException if this is all time
   */
  public Interval before() {
    if (level == WindowLevel.ALL) {
      throw new IllegalStateException("there is no time before all time");
    }
    long start = width.start(level, startMillis - (endMillis - startMillis));
    if (level == WindowLevel.MONTH || (level != WindowLevel.MINUTE && !width.calendar().isUtc())) {
      start = startMillis;
      for (int buckets = size(); buckets > 0; buckets--) {
        start = width.previous(level, start);
      }
    }
    return new Interval(level, width, start, startMillis);
  }

  /**
   * Returns the buckets with the same local times some days earlier. If a transition skipped the
   * start, they begin after it. One bucket stays one.
   *
   * @throws IllegalStateException if the buckets are longer than a day
   */
  public Interval daysBefore(int days) {
    if (level.compareTo(WindowLevel.DAY) > 0) {
      throw new IllegalStateException("there is no weekday of " + this);
    }
    long start = boundaryBefore(startMillis, days);
    return isWindow()
        ? bucket(start)
        : new Interval(level, width, start, Math.max(end(start), boundaryBefore(endMillis, days)));
  }

  private long boundaryBefore(long timeMillis, int days) {
    Calendar calendar = width.calendar();
    return width.start(level, calendar.firstAt(calendar.localTime(timeMillis) - days * DAY_MILLIS));
  }

  /**
   * Returns the bucket with the same local time and weekday some weeks earlier, or the next one if
   * a transition skipped that time.
   *
   * @throws IllegalStateException unless this is a single bucket of an hour or less
   */
  public Interval weeksBefore(int weeks) {
    if (!isWindow() || level.compareTo(WindowLevel.HOUR) > 0) {
      throw new IllegalStateException("there is no weekday of " + this);
    }
    return daysBefore(7 * weeks);
  }

  /** Returns the single bucket that starts at a time. */
  public Interval bucket(long bucketStartMillis) {
    return new Interval(level, width, bucketStartMillis, end(bucketStartMillis));
  }
}
