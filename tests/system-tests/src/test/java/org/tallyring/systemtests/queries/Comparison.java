package org.tallyring.systemtests.queries;

import com.google.common.collect.Lists;
import java.time.Duration;
import java.time.LocalDateTime;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.time.temporal.TemporalAdjusters;
import java.time.zone.ZoneOffsetTransition;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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
      List<Interval> parts = List.copyOf(earlierParts().values());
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

  /** Whether a series has a whole step, and its steps are retained from the earlier start on. */
  boolean retainsEarlierSteps() {
    Unit unit = query.step().orElseThrow();
    return !(unit.isMonths() && query.option("compare").equals("week"))
        && parts().values().stream().anyMatch(part -> part.isWhole(unit))
        && query.shop().retains(unit, unit.floor(boundary(present.start(), Duration.ZERO)));
  }

  /** The steps of a series by their starts. The first and the last are clipped. */
  Map<ZonedDateTime, Interval> parts() {
    Map<ZonedDateTime, Interval> parts = new LinkedHashMap<>();
    query
        .step()
        .ifPresent(unit -> {
          for (ZonedDateTime start : present.steps(unit)) {
            ZonedDateTime end = Interval.of(unit, start).end();
            parts.put(start, new Interval(start, end.isAfter(present.end()) ? present.end() : end));
          }
        });
    return parts;
  }

  /**
   * The retained time with which each step is compared. Each begins where the previous one ends.
   */
  Map<ZonedDateTime, Interval> earlierParts() {
    Map<ZonedDateTime, Interval> earlier = new LinkedHashMap<>();
    if (query.step().isEmpty() || !query.has("compare")) {
      return earlier;
    }
    ZonedDateTime start = boundary(present.start(), Duration.ZERO);
    for (Interval part : parts().values()) {
      ZonedDateTime end = boundary(part.end(), Duration.ofSeconds(1));
      if (end.isAfter(start)) {
        Interval then = new Interval(start, end);
        if (query.shop().covers(then, query.step().get())) {
          earlier.put(part.start(), then);
        }
        start = end;
      }
    }
    return earlier;
  }

  /** The earlier boundary of a step, which is read on the clock of some time before it. */
  private ZonedDateTime boundary(ZonedDateTime time, Duration before) {
    Unit unit = query.step().orElseThrow();
    boolean asTotal = !query.time().isSpan() && !unit.isMonths() && present.isWhole(Unit.DAY);
    boolean months = asTotal ? present.isWhole(Unit.MONTH) : unit.isMonths();
    // A span goes back by its length, and any other time by the number of its steps.
    ZonedDateTime first = unit.floor(present.start());
    Interval period =
        asTotal
            ? present
            : new Interval(unit.plus(first, -query.time().steps(unit).steps(unit).size()), first);
    String compare = query.option("compare");
    if (compare.equals("period") && !asTotal && unit.compareTo(Unit.DAY) < 0) {
      return time.minus(period.length());
    }
    LocalDateTime local = time.minus(before).toLocalDateTime().plus(before);
    ChronoUnit by = months && !compare.equals("week") ? ChronoUnit.MONTHS : ChronoUnit.DAYS;
    LocalDateTime earlier =
        local.minus(
            switch (compare) {
              case "week" -> 7;
              case "year" -> months ? 12 : 364;
              default -> by.between(period.start(), period.end());
            },
            by);
    if (by == ChronoUnit.MONTHS && earlier.getDayOfMonth() != local.getDayOfMonth()) {
      earlier = earlier.toLocalDate().with(TemporalAdjusters.firstDayOfNextMonth()).atStartOfDay();
    }
    ZoneOffsetTransition change = time.getZone().getRules().getTransition(earlier);
    return (change != null && change.isGap() ? change.getDateTimeAfter() : earlier)
        .atZone(time.getZone());
  }

  /** Whether the earlier local time exists; a daylight saving transition may have skipped it. */
  private boolean exists(ZonedDateTime time) {
    return query.option("compare").equals("period") || shift(time).getHour() == time.getHour();
  }

  private ZonedDateTime shift(ZonedDateTime time) {
    Optional<Unit> unit = query.time().window();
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
