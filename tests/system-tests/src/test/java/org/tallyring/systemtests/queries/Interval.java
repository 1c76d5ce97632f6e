package org.tallyring.systemtests.queries;

import java.time.Duration;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.stream.Stream;

/** The time from {@code start}, inclusive, to {@code end}, exclusive. */
record Interval(ZonedDateTime start, ZonedDateTime end) {

  static Interval of(Unit unit, ZonedDateTime within) {
    ZonedDateTime start = unit.floor(within);
    return new Interval(start, unit.plus(start, 1));
  }

  static String text(ZonedDateTime time) {
    return time.format(DateTimeFormatter.ISO_OFFSET_DATE_TIME);
  }

  boolean isWhole(Unit unit) {
    return unit.startsAt(start) && unit.startsAt(end);
  }

  Interval widen(Unit unit) {
    return new Interval(unit.floor(start), of(unit, end.minusSeconds(1)).end());
  }

  /** The start of each step, of which the first may be clipped. */
  List<ZonedDateTime> steps(Unit unit) {
    return Stream.iterate(start, time -> time.isBefore(end), time -> of(unit, time).end()).toList();
  }

  Duration length() {
    return Duration.between(start, end);
  }

  String sql() {
    return "(t >= " + start.toEpochSecond() + " AND t < " + end.toEpochSecond() + ")";
  }
}
