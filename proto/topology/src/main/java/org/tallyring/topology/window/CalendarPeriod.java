package org.tallyring.topology.window;

import java.time.DayOfWeek;
import java.time.LocalDate;
import java.time.temporal.IsoFields;

/** A window that has no buckets of its own, and consists of days or months. */
public enum CalendarPeriod {
  /** An ISO week, from Monday. */
  WEEK(WindowLevel.DAY),
  /** Three months, from January, April, July or October. */
  QUARTER(WindowLevel.MONTH),
  /** Twelve months, from January. */
  YEAR(WindowLevel.MONTH);

  private final WindowLevel level;

  CalendarPeriod(WindowLevel level) {
    this.level = level;
  }

  /** The coarsest buckets that make up a period. */
  public WindowLevel level() {
    return level;
  }

  /** The period that contains a time. */
  public Interval containing(long timeMillis, Calendar calendar) {
    LocalDate date = calendar.dateOf(timeMillis);
    LocalDate first =
        switch (this) {
          case WEEK -> date.with(DayOfWeek.MONDAY);
          case QUARTER -> date.with(IsoFields.DAY_OF_QUARTER, 1);
          case YEAR -> date.withDayOfYear(1);
        };
    LocalDate next =
        switch (this) {
          case WEEK -> first.plusWeeks(1);
          case QUARTER -> first.plusMonths(3);
          case YEAR -> first.plusYears(1);
        };
    return new Interval(
        level, BucketWidth.MINUTE.in(calendar), calendar.startOf(first), calendar.startOf(next));
  }
}
