package org.tallyring.topology.window;

/**
 * A metric's base resolution and calendar, which together define all its bucket boundaries. The
 * width defines the finest level, {@link WindowLevel#MINUTE}; the namespace's calendar defines the
 * others. A width divides an hour, so that base buckets nest within hours.
 *
 * @param millis the length of a base bucket, in milliseconds
 * @param calendar defines where hours, days and months begin
 */
public record BucketWidth(long millis, Calendar calendar) {

  private static final long SECOND_MILLIS = 1_000;
  private static final long MINUTE_MILLIS = 60 * SECOND_MILLIS;
  private static final long HOUR_MILLIS = 60 * MINUTE_MILLIS;

  /** The default resolution. */
  public static final BucketWidth MINUTE = new BucketWidth(MINUTE_MILLIS);

  /** The resolution of metrics that store the exact time of each hit. */
  public static final BucketWidth MILLISECOND = new BucketWidth(1);

  /** The resolutions that a metric can choose, for error messages. */
  public static final String RULE =
      "1, 2, 3, 4, 5, 6, 10, 12, 15, 20 or 30 seconds or minutes, or an hour, in milliseconds";

  /**
   * Checks the length.
   *
   * @throws IllegalArgumentException if it does not divide an hour
   */
  public BucketWidth {
    if (millis < 1 || millis > HOUR_MILLIS || HOUR_MILLIS % millis != 0) {
      throw new IllegalArgumentException(
          "bucket: " + millis + " ms (expected: a divisor of one hour)");
    }
  }

  /** Creates a width in UTC. */
  public BucketWidth(long millis) {
    this(millis, Calendar.UTC);
  }

  /** Returns the same width in another calendar. */
  public BucketWidth in(Calendar other) {
    return other.equals(calendar) ? this : new BucketWidth(millis, other);
  }

  /** Returns whether the width is one minute. */
  public boolean isMinute() {
    return millis == MINUTE_MILLIS;
  }

  /** Returns whether a metric can choose this resolution; see {@link #RULE}. */
  public static boolean isChoice(long millis) {
    return isDivisorOfSixty(millis, SECOND_MILLIS)
        || isDivisorOfSixty(millis, MINUTE_MILLIS)
        || millis == HOUR_MILLIS;
  }

  /** Returns whether the length is n units, for an n below 60 that divides 60. */
  private static boolean isDivisorOfSixty(long millis, long unit) {
    long units = millis / unit;
    return millis % unit == 0 && units >= 1 && units < 60 && 60 % units == 0;
  }

  /** The start of the bucket of a level that contains a time. */
  public long start(WindowLevel level, long timeMillis) {
    if (!calendar.isUtc()) {
      return level == WindowLevel.MINUTE
          ? calendar.partStart(millis, timeMillis)
          : calendar.start(level, timeMillis);
    }
    return level == WindowLevel.MINUTE
        ? Math.floorDiv(timeMillis, millis) * millis
        : level.start(timeMillis);
  }

  /** The end, exclusive, of the bucket of a level that starts at {@code startMillis}. */
  public long end(WindowLevel level, long startMillis) {
    if (!calendar.isUtc()) {
      return level == WindowLevel.MINUTE
          ? calendar.partEnd(millis, startMillis)
          : calendar.end(level, startMillis);
    }
    return level == WindowLevel.MINUTE ? startMillis + millis : level.end(startMillis);
  }

  /** The first bucket boundary of a level at or after a time. */
  public long endAtOrAfter(WindowLevel level, long timeMillis) {
    long start = start(level, timeMillis);
    return start == timeMillis ? timeMillis : end(level, start);
  }

  /** The start of the bucket before the one that starts at {@code startMillis}. */
  public long previous(WindowLevel level, long startMillis) {
    return level == WindowLevel.ALL ? 0 : start(level, startMillis - 1);
  }

  /**
   * The start of the latest bucket that is final at {@code nowMillis}: the latest whose end lies at
   * least {@code latenessMillis} back. 0 for {@link WindowLevel#ALL}, which is never final.
   */
  public long latestFinal(WindowLevel level, long nowMillis, long latenessMillis) {
    return previous(level, start(level, nowMillis - latenessMillis));
  }

  /** The one bucket of a level that starts at {@code startMillis}. */
  public Interval window(WindowLevel level, long startMillis) {
    return new Interval(level, this, startMillis, end(level, startMillis));
  }

  /** Returns whether another width is a multiple of this one. */
  public boolean divides(BucketWidth other) {
    return other.millis % millis == 0;
  }

  /** Returns the least common multiple of two widths, in this calendar. */
  public BucketWidth common(BucketWidth other) {
    long longer = Math.max(millis, other.millis);
    long shorter = Math.min(millis, other.millis);
    long multiple = longer;
    while (multiple % shorter != 0) {
      multiple += longer;
    }
    return new BucketWidth(multiple, calendar);
  }

  /** Formats the width, such as {@code 10s} or {@code 15m}. */
  @Override
  public String toString() {
    if (millis % SECOND_MILLIS != 0) {
      return millis + "ms";
    }
    if (millis % MINUTE_MILLIS != 0) {
      return millis / SECOND_MILLIS + "s";
    }
    return millis == HOUR_MILLIS ? "1h" : millis / MINUTE_MILLIS + "m";
  }
}
