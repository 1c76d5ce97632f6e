package org.tallyring.topology.window;

import org.jspecify.annotations.Nullable;

/**
 * Whole buckets of one level: what every question about counts is answered from. A tumbling window
 * is an interval of one bucket, a sliding span one of several.
 *
 * @param level the kind of bucket
 * @param width the borders of the buckets; always of minutes at the levels that are not the finest,
 *     where the length plays no part
 * @param startMillis the start of the first, in milliseconds since 1970-01-01T00:00:00Z; 0 for
 *     {@link WindowLevel#ALL}
 * @param endMillis the end, exclusive, of the last; {@link Long#MAX_VALUE} for {@link
 *     WindowLevel#ALL}
 */
public record Interval(WindowLevel level, BucketWidth width, long startMillis, long endMillis) {

  private static final long WEEK_MILLIS = 7 * 24 * 3_600_000L;

  /**
   * Checks that the edges are edges of buckets.
   *
   * @throws IllegalArgumentException if they are not, or there is no bucket between them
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

  /** Buckets of a level in UTC, minutes at the finest. */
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
   * How many buckets there are.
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

  /** Whether it is one bucket, so that nothing has to be added up. */
  public boolean isWindow() {
    return end(startMillis) == endMillis;
  }

  /** The end, exclusive, of the bucket that starts at {@code bucketStartMillis}. */
  public long end(long bucketStartMillis) {
    return width.end(level, bucketStartMillis);
  }

  /**
   * As many buckets right before these.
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
   * The bucket in which the clock showed the same time of the same weekday some weeks before; the
   * next one if it left that out.
   *
   * @throws IllegalStateException if this is not one hour or finer
   */
  public Interval weeksBefore(int weeks) {
    if (!isWindow() || level.compareTo(WindowLevel.HOUR) > 0) {
      throw new IllegalStateException("there is no weekday of " + this);
    }
    Calendar calendar = width.calendar();
    long start = calendar.firstAt(calendar.shown(startMillis) - weeks * WEEK_MILLIS);
    return bucket(width.start(level, start));
  }

  /** One of the buckets. */
  public Interval bucket(long bucketStartMillis) {
    return new Interval(level, width, bucketStartMillis, end(bucketStartMillis));
  }
}
