package org.tallyring.topology.window;

import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/*
 * Comparisons use local time
 * --------------------------
 * Users compare 10:00 with 10:00 a week ago, even across a daylight saving transition. So days and
 * weeks are subtracted in local time, and the earlier period can be an hour shorter or longer. An
 * end is converted with the offset just before it, because a transition may fall exactly on it. In
 * UTC, all of this is a plain subtraction.
 */

/** The earlier period with which a window or span is compared. */
public enum Earlier {
  /** The same hours of the same weekday, a week before. */
  WEEK,
  /** The immediately preceding period. */
  PERIOD,
  /** A year before: the same month for a month, otherwise the same weekday. */
  YEAR;

  private static final int MONTHS = 12;

  private static final long DAY_MILLIS = Duration.ofDays(1).toMillis();

  /** 52 weeks, so that weekdays are compared with themselves. */
  private static final long YEAR_MILLIS = 364 * DAY_MILLIS;

  private static final long WEEK_MILLIS = 7 * DAY_MILLIS;

  /**
   * Returns the earlier buckets. Their number is the same, except across an offset transition.
   *
   * @throws IllegalArgumentException if there is no such period
   */
  public Interval of(Interval present) {
    BucketWidth width = present.width();
    Shift months = byMonths(present);
    if (months != null) {
      return new Interval(
          present.level(),
          width,
          months.start(present.startMillis(), width),
          months.end(present.endMillis(), width));
    }
    if (this == PERIOD) {
      return present.before();
    }
    boolean isMonth = present.level() == WindowLevel.MONTH;
    long start = startOf(present, isMonth);
    long end = start;
    for (int buckets = isMonth ? present.size() : 0; buckets > 0; buckets--) {
      end = present.end(end);
    }
    if (!isMonth) {
      // A single hour may have been skipped; the next one then replaces it.
      end = Math.max(shiftedEnd(present, present.endMillis()), present.end(start));
    }
    return new Interval(present.level(), width, start, end);
  }

  /**
   * Aligns the buckets of a series with the earlier ones.
   *
   * @param present the series
   * @param before the result of {@link #of} for it
   * @return for each bucket, the index of its earlier counterpart; -1 if a transition skipped that,
   *     or the earlier month lacks its day
   */
  public int[] places(Interval present, Interval before) {
    int[] places = new int[present.size()];
    BucketWidth width = present.width();
    Shift months = byMonths(present);
    if (months == null
        && (this == PERIOD || present.level() == WindowLevel.MONTH || width.calendar().isUtc())) {
      Arrays.setAll(places, i -> i);
      return places;
    }
    Map<Long, Integer> byStart = new HashMap<>();
    long next = before.startMillis();
    for (int i = 0; next < before.endMillis(); i++) {
      byStart.put(next, i);
      next = before.end(next);
    }
    long start = present.startMillis();
    for (int i = 0; i < places.length; i++) {
      long wanted =
          months == null ? startOf(present.bucket(start), false) : months.start(start, width);
      start = present.end(start);
      boolean isSkipped =
          (months == null ? shiftedEnd(present, start) : months.end(start, width)) <= wanted;
      places[i] = isSkipped ? -1 : byStart.getOrDefault(wanted, -1);
    }
    return places;
  }

  /** Whole months of shorter buckets are aligned by their days; null for any other series. */
  private @Nullable Shift byMonths(Interval present) {
    Interval months =
        Interval.between(
            WindowLevel.MONTH, present.width(), present.startMillis(), present.endMillis());
    return months == null || this == WEEK || present.level() == WindowLevel.MONTH
        ? null
        : Shift.of(this, months);
  }

  /**
   * Returns the start of the earlier period.
   *
   * @param isMonth whether the interval is to be shifted by months, whose lengths vary
   * @throws IllegalArgumentException if there is no such period
   */
  long startOf(Interval present, boolean isMonth) {
    BucketWidth width = present.width();
    long start = present.startMillis();
    if (!isMonth) {
      long shifted = shifted(present, start, width.calendar().localTime(start));
      // A day starts later than usual if a transition skipped its midnight.
      return present.level() == WindowLevel.MONTH ? shifted : width.start(present.level(), shifted);
    }
    if (this == WEEK) {
      throw new IllegalArgumentException(
          "compare: "
              + name().toLowerCase(Locale.ROOT)
              + " (expected: period or year for a month)");
    }
    for (int months = this == YEAR ? MONTHS : 1; months > 0; months--) {
      start = width.previous(WindowLevel.MONTH, start);
    }
    return start;
  }

  /** Maps an end boundary of the present interval to the earlier period. Not for months. */
  long shiftedEnd(Interval present, long boundaryMillis) {
    return shifted(
        present, boundaryMillis, present.width().calendar().localTime(boundaryMillis - 1) + 1);
  }

  private long shifted(Interval present, long timeMillis, long localMillis) {
    Calendar calendar = present.width().calendar();
    return switch (this) {
      case WEEK -> calendar.firstAt(localMillis - WEEK_MILLIS);
      case YEAR -> calendar.firstAt(localMillis - YEAR_MILLIS);
      case PERIOD -> {
        long length = present.endMillis() - present.startMillis();
        yield present.level() == WindowLevel.DAY
            ? calendar.firstAt(localMillis - Math.round((double) length / DAY_MILLIS) * DAY_MILLIS)
            : timeMillis - length;
      }
    };
  }
}
