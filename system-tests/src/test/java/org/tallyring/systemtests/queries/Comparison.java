package org.tallyring.systemtests.queries;

import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/** The time of a query, and the earlier time that {@code compare} selects. */
record Comparison(QuerySpec query, Interval present) {

  static Comparison of(QuerySpec query) {
    if (query.step().isPresent()) {
      return new Comparison(query, query.time().steps(query.step().get()));
    }
    Comparison real = new Comparison(query, query.time().interval());
    Comparison days = new Comparison(query, query.time().calendarDays());
    return real.earlier().isEmpty() && days.earlier().isPresent() ? days : real;
  }

  /** The earlier interval; empty without {@code compare} and if it has expired. */
  Optional<Interval> earlier() {
    if (!query.has("compare")) {
      return Optional.empty();
    }
    ZonedDateTime start = shift(present.start());
    boolean oneHour =
        query.step().isEmpty() && query.time().window().equals(Optional.of(Unit.HOUR));
    if (oneHour && !exists(present.start())) {
      return Optional.empty();
    }
    if (query.step().isPresent()) {
      // A series is compared with the steps that are retained.
      ZonedDateTime end = shift(present.end());
      return new Interval(start, end)
          .steps(query.step().get()).stream()
              .map(first -> new Interval(first, end))
              .filter(earlier -> query.shop().covers(earlier, query.resolution()))
              .findFirst();
    }
    return Optional.of(new Interval(start, oneHour ? start.plusHours(1) : shift(present.end())))
        .filter(query::isRetained);
  }

  /** Whether the earlier local time exists; a daylight saving transition may have skipped it. */
  boolean exists(ZonedDateTime time) {
    return query.option("compare").equals("period") || shift(time).getHour() == time.getHour();
  }

  ZonedDateTime shift(ZonedDateTime time) {
    Optional<Unit> unit = query.step().or(query.time()::window);
    boolean months =
        unit.map(Unit::isMonths).orElse(query.time().isDateRange() && present.isWhole(Unit.MONTH));
    if (query.option("compare").equals("week")) {
      return time.minusDays(7).withEarlierOffsetAtOverlap();
    }
    if (query.option("compare").equals("year")) {
      return months ? time.minusMonths(12) : time.minusWeeks(52).withEarlierOffsetAtOverlap();
    }
    if (months) {
      return time.minusMonths(ChronoUnit.MONTHS.between(present.start(), present.end()));
    }
    boolean realTime =
        query.time().isSpan()
            && unit.isEmpty()
            && query.isRetained(
                new Interval(present.start().minus(present.length()), present.start()));
    if (present.isWhole(Unit.DAY) && !realTime) {
      return time.minusDays(ChronoUnit.DAYS.between(present.start(), present.end()));
    }
    return time.minus(present.length());
  }
}
