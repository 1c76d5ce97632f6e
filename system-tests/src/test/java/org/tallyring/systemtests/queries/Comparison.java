package org.tallyring.systemtests.queries;

import com.google.common.collect.Lists;
import java.time.Duration;
import java.time.LocalDateTime;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.time.zone.ZoneOffsetTransition;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** The time of a query, and the earlier time that {@code compare} selects. */
record Comparison(QuerySpec query, Interval present) {

  static Comparison of(QuerySpec query) {
    if (query.step().isPresent()) {
      return new Comparison(query, query.time().interval());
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
    if (query.step().isPresent()) {
      // A series is compared with the steps that are retained.
      List<Interval> parts =
          present.steps(query.step().get()).stream()
              .flatMap(start -> earlierPart(start).stream())
              .toList();
      return parts.stream()
          .map(Interval::start)
          .min(Comparator.naturalOrder())
          .map(
              start -> new Interval(start, Collections.max(Lists.transform(parts, Interval::end))));
    }
    ZonedDateTime start = shift(present.start());
    boolean oneHour = query.time().window().equals(Optional.of(Unit.HOUR));
    if (oneHour && !exists(present.start())) {
      return Optional.empty();
    }
    return Optional.of(new Interval(start, oneHour ? start.plusHours(1) : shift(present.end())))
        .filter(query::isRetained);
  }

  /** The retained time with which the step that starts at a time is compared. */
  Optional<Interval> earlierPart(ZonedDateTime start) {
    Unit unit = query.step().orElseThrow();
    Interval step = Interval.of(unit, start);
    if (!query.has("compare") || !exists(step.start())) {
      return Optional.empty();
    }
    // A span goes back by its length, and any other time by the number of its steps.
    int steps = query.time().steps(unit).steps(unit).size();
    Interval then =
        Interval.of(
            unit,
            query.option("compare").equals("period")
                ? unit.plus(step.start(), -steps)
                : shift(step.start()));
    Interval part =
        new Interval(
            sameTime(start, step, then),
            present.end().isBefore(step.end()) ? sameTime(present.end(), step, then) : then.end());
    return Optional.of(part)
        .filter(each -> each.start().isBefore(each.end()) && query.shop().covers(each, unit));
  }

  private ZonedDateTime sameTime(ZonedDateTime time, Interval step, Interval then) {
    Unit unit = query.step().orElseThrow();
    if (unit.compareTo(Unit.DAY) < 0) {
      return then.start().plus(Duration.between(step.start(), time));
    }
    ChronoUnit by = unit.isMonths() ? ChronoUnit.MONTHS : ChronoUnit.DAYS;
    LocalDateTime local =
        time.toLocalDateTime()
            .minus(by.between(then.start().toLocalDate(), step.start().toLocalDate()), by);
    ZoneOffsetTransition change = time.getZone().getRules().getTransition(local);
    return (change != null && change.isGap() ? change.getDateTimeAfter() : local)
        .atZone(time.getZone());
  }

  /** Whether the earlier local time exists; a daylight saving transition may have skipped it. */
  private boolean exists(ZonedDateTime time) {
    return query.option("compare").equals("period") || shift(time).getHour() == time.getHour();
  }

  private ZonedDateTime shift(ZonedDateTime time) {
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
