package org.tallyring.systemtests.queries;

import java.time.DayOfWeek;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.time.temporal.IsoFields;
import java.util.Locale;

/** A calendar unit in a time zone's local time. */
enum Unit {
  MINUTE,
  HOUR,
  DAY,
  WEEK,
  MONTH,
  QUARTER,
  YEAR;

  static Unit of(String text) {
    return valueOf(text.toUpperCase(Locale.ROOT));
  }

  String text() {
    return name().toLowerCase(Locale.ROOT);
  }

  boolean isMonths() {
    return compareTo(MONTH) >= 0;
  }

  ZonedDateTime floor(ZonedDateTime time) {
    ZonedDateTime day = time.truncatedTo(ChronoUnit.DAYS);
    return switch (this) {
      case MINUTE -> time.truncatedTo(ChronoUnit.MINUTES);
      case HOUR -> time.truncatedTo(ChronoUnit.HOURS);
      case DAY -> day;
      case WEEK -> day.with(DayOfWeek.MONDAY);
      case MONTH -> day.withDayOfMonth(1);
      case QUARTER -> day.with(IsoFields.DAY_OF_QUARTER, 1);
      case YEAR -> day.withDayOfYear(1);
    };
  }

  boolean startsAt(ZonedDateTime time) {
    return floor(time).isEqual(time);
  }

  ZonedDateTime plus(ZonedDateTime time, long units) {
    return switch (this) {
      case MINUTE -> time.plusMinutes(units);
      case HOUR -> time.plusHours(units);
      case DAY -> time.plusDays(units);
      case WEEK -> time.plusWeeks(units);
      case MONTH -> time.plusMonths(units);
      case QUARTER -> time.plusMonths(3 * units);
      case YEAR -> time.plusYears(units);
    };
  }
}
