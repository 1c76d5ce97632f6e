package org.tallyring.systemtests.queries;

import java.time.Duration;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.tallyring.client.WindowSelection;
import org.tallyring.topology.window.CalendarPeriod;
import org.tallyring.topology.window.WindowLevel;

/**
 * The time parameters of a query, and the interval that they mean.
 *
 * @param selection the same time for the Java client
 */
record SelectedTime(Map<String, String> parameters, Interval interval, WindowSelection selection) {

  private static final List<Unit> UNITS = List.of(Unit.values());

  /** All time, a window, a span or a date range. It may have expired. */
  static SelectedTime random(Shop shop, Random random) {
    ZonedDateTime time = shop.randomTime(random);
    Unit unit = UNITS.get(random.nextInt(5));
    ZonedDateTime boundary = unit.floor(time);
    Interval always =
        new Interval(Unit.YEAR.floor(time.withYear(2020)), Unit.YEAR.floor(time.withYear(2025)));
    int kind = random.nextInt(20);
    if (kind == 0) {
      return new SelectedTime(
          random.nextBoolean() ? Map.of() : Map.of("window", "all"),
          always,
          WindowSelection.allTime());
    }
    if (kind == 1) {
      // It ends now, but no increment is later than the watermark.
      return new SelectedTime(
          Map.of("start", text(boundary, random)),
          new Interval(boundary, always.end()),
          WindowSelection.since(boundary.toInstant()));
    }
    if (kind < 10) {
      return window(UNITS.get(random.nextInt(1, 7)), time, random);
    }
    if (kind < 15) {
      return span(shop, boundary, random);
    }
    if (kind == 15) {
      return roundedSpan(shop, random);
    }
    Unit first = UNITS.get(random.nextInt(5));
    ZonedDateTime start = first.floor(unit.plus(boundary, -random.nextInt(1, 15)));
    return new SelectedTime(
        Map.of("start", text(start, random), "end", text(boundary, random)),
        new Interval(start, boundary),
        WindowSelection.between(start.toInstant(), boundary.toInstant()));
  }

  static SelectedTime window(Unit unit, ZonedDateTime at, Random random) {
    return new SelectedTime(
        Map.of("window", unit.text(), "at", text(at, random)),
        Interval.of(unit, at),
        switch (unit) {
          case WEEK, QUARTER, YEAR ->
              WindowSelection.at(CalendarPeriod.valueOf(unit.name()), at.toInstant());
          default -> WindowSelection.at(WindowLevel.valueOf(unit.name()), at.toInstant());
        });
  }

  private static SelectedTime span(Shop shop, ZonedDateTime end, Random random) {
    int hours = List.of(1, 6, 24, 36, 7 * 24, 28 * 24, 90 * 24, 365 * 24).get(random.nextInt(8));
    Interval interval = new Interval(end.minusHours(hours), end);
    if (hours % 24 == 0 && Unit.DAY.startsAt(end) && !shop.retainsSpan(interval)) {
      interval = new Interval(end.minusDays(hours / 24), end);
    }
    return new SelectedTime(
        Map.of(
            "last",
            hours % 24 == 0 ? hours / 24 + "d" : hours + "h",
            random.nextBoolean() ? "at" : "end",
            text(end, random)),
        interval,
        WindowSelection.lastUntil(Duration.ofHours(hours), end.toInstant()));
  }

  /** A span of under 10 minutes that ends within a minute. */
  private static SelectedTime roundedSpan(Shop shop, Random random) {
    int minutes = random.nextInt(1, 10);
    ZonedDateTime end = shop.watermark().plusMinutes(random.nextInt(-2, 10));
    return new SelectedTime(
        Map.of("last", minutes + "m", "at", text(end, random)),
        new Interval(end.minusMinutes(minutes), end).widen(Unit.MINUTE),
        WindowSelection.lastUntil(Duration.ofMinutes(minutes), end.toInstant()));
  }

  boolean isRounded() {
    return parameters.getOrDefault("last", "").endsWith("m");
  }

  private static String text(ZonedDateTime time, Random random) {
    boolean ambiguous = !time.withEarlierOffsetAtOverlap().equals(time.withLaterOffsetAtOverlap());
    if (ambiguous || random.nextBoolean()) {
      return random.nextBoolean() ? time.toInstant().toString() : Interval.text(time);
    }
    return time.format(
        Unit.DAY.startsAt(time)
            ? DateTimeFormatter.ISO_LOCAL_DATE
            : DateTimeFormatter.ISO_LOCAL_DATE_TIME);
  }

  boolean isAllTime() {
    return parameters.isEmpty() || parameters.containsValue("all");
  }

  boolean hasFixedEnd() {
    return parameters.size() == 2;
  }

  boolean isSpan() {
    return parameters.containsKey("last");
  }

  /** The calendar days of a span of days that ends at midnight; otherwise the interval. */
  Interval calendarDays() {
    String last = parameters.getOrDefault("last", "");
    return last.endsWith("d") && Unit.DAY.startsAt(interval.end())
        ? new Interval(
            interval.end().minusDays(Long.parseLong(last.replace("d", ""))), interval.end())
        : interval;
  }

  boolean isDateRange() {
    return parameters.containsKey("start");
  }

  Optional<Unit> window() {
    return Optional.ofNullable(isAllTime() ? null : parameters.get("window")).map(Unit::of);
  }

  /** The whole steps by which {@code compare=period} goes back. */
  Interval steps(Unit step) {
    Interval steps = interval.widen(step);
    String last = parameters.getOrDefault("last", "");
    if (last.isEmpty() || isRounded()) {
      return steps;
    }
    long hours =
        Long.parseLong(last.substring(0, last.length() - 1)) * (last.endsWith("d") ? 24 : 1);
    ZonedDateTime end = steps.end();
    ZonedDateTime start =
        step.compareTo(Unit.DAY) < 0
            ? end.minusHours(hours)
            : end.toLocalDateTime().minusHours(hours).atZone(end.getZone());
    return new Interval(start, end).widen(step);
  }
}
