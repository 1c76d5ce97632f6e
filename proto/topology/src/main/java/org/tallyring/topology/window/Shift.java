package org.tallyring.topology.window;

import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;

/**
 * Maps the boundaries of a time to those of the earlier time that it is compared with. Days and
 * months are counted in local time.
 *
 * @param unit months, days or milliseconds
 */
public record Shift(long amount, ChronoUnit unit) {

  private static final int WEEK_DAYS = 7;
  private static final int YEAR_MONTHS = 12;

  /** 52 weeks, so that weekdays are compared with themselves. */
  private static final int YEAR_DAYS = 52 * WEEK_DAYS;

  /** The shift of a period, whose buckets decide the unit. */
  public static Shift of(Earlier earlier, Interval period) {
    boolean ofMonths = period.level() == WindowLevel.MONTH;
    Calendar calendar = period.width().calendar();
    LocalDate first = calendar.dateOf(period.startMillis());
    LocalDate next = calendar.dateOf(period.endMillis());
    ChronoUnit unit = ofMonths ? ChronoUnit.MONTHS : ChronoUnit.DAYS;
    return switch (earlier) {
      case WEEK -> new Shift(WEEK_DAYS, ChronoUnit.DAYS);
      case YEAR -> new Shift(ofMonths ? YEAR_MONTHS : YEAR_DAYS, unit);
      case PERIOD ->
          period.level().compareTo(WindowLevel.DAY) < 0
              ? new Shift(period.endMillis() - period.startMillis(), ChronoUnit.MILLIS)
              : new Shift(unit.between(first, next), unit);
    };
  }

  /** Maps a start. A day starts later than midnight if a transition skipped that. */
  public long start(long timeMillis, BucketWidth width) {
    return width.start(WindowLevel.DAY, timeMillis) == timeMillis
        ? end(timeMillis, width)
        : shifted(timeMillis, width.calendar().localTime(timeMillis), width);
  }

  /** Maps an end with the offset just before it, because a transition may fall exactly on it. */
  public long end(long timeMillis, BucketWidth width) {
    return shifted(timeMillis, width.calendar().localTime(timeMillis - 1) + 1, width);
  }

  private long shifted(long timeMillis, long localMillis, BucketWidth width) {
    if (unit == ChronoUnit.MILLIS) {
      return width.start(WindowLevel.MINUTE, timeMillis - amount);
    }
    LocalDateTime local =
        LocalDateTime.ofInstant(Instant.ofEpochMilli(localMillis), ZoneOffset.UTC);
    LocalDateTime earlier = local.minus(amount, unit);
    if (unit == ChronoUnit.MONTHS && earlier.getDayOfMonth() < local.getDayOfMonth()) {
      // The earlier month lacks this day, so all of it comes before.
      earlier = earlier.toLocalDate().plusDays(1).atStartOfDay();
    }
    return width.start(
        WindowLevel.MINUTE,
        width.calendar().firstAt(earlier.toInstant(ZoneOffset.UTC).toEpochMilli()));
  }
}
