package org.tallyring.query.plan;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.zone.ZoneOffsetTransition;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.proto.internal.v1.Period;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.TimeZone;
import org.tallyring.proto.window.Calendars;
import org.tallyring.query.Fixtures;
import org.tallyring.topology.window.Calendar;
import org.tallyring.topology.window.KeptBuckets;

final class TimePlannerTest {

  private static final long HOUR = 3_600_000;

  @ParameterizedTest
  @CsvSource({
    "window=hour&at=current, 2024-03-13T12:00:00Z, 2024-03-13T13:00:00Z",
    "window=day&at=sealed, 2024-03-12T00:00:00Z, 2024-03-13T00:00:00Z",
    "window=week&at=current, 2024-03-11T00:00:00Z, 2024-03-18T00:00:00Z",
    "window=month&at=2024-02-10, 2024-02-01T00:00:00Z, 2024-03-01T00:00:00Z",
    "window=quarter&at=2023-11-05, 2023-10-01T00:00:00Z, 2024-01-01T00:00:00Z",
    "last=2d&end=2024-03-05, 2024-03-03T00:00:00Z, 2024-03-05T00:00:00Z"
  })
  void resolvesAWindowToItsBuckets(String query, String start, String end) {
    assertTiles(plan(query).scan().getPeriod(), Fixtures.millis(start), Fixtures.millis(end));
  }

  @Test
  void coversAnyDateRangeWithoutGapsOrOverlaps() {
    Random random = new Random(55);
    for (int i = 0; i < 200; i++) {
      long end = Fixtures.millis("2024-03-01T00:00:00Z") - random.nextInt(5_000) * HOUR;
      long start = end - (1 + random.nextInt(1 << random.nextInt(14))) * HOUR;

      assertTiles(
          plan("start=" + Instant.ofEpochMilli(start) + "&end=" + Instant.ofEpochMilli(end))
              .scan()
              .getPeriod(),
          start,
          end);
    }
  }

  @Test
  void aSeriesConsistsOfWholeSteps() {
    TimedScan series = plan("step=week&start=2024-02-21&end=2024-02-28T05");

    assertThat(series.starts())
        .containsExactly(
            Fixtures.millis("2024-02-19T00:00:00Z"), Fixtures.millis("2024-02-26T00:00:00Z"));
    assertTiles(
        series.scan().getPeriod(),
        Fixtures.millis("2024-02-19T00:00:00Z"),
        Fixtures.millis("2024-03-04T00:00:00Z"));
    assertTiles(
        series.scan().getSlices(1),
        Fixtures.millis("2024-02-26T00:00:00Z"),
        Fixtures.millis("2024-03-04T00:00:00Z"));
  }

  @ParameterizedTest
  @CsvSource({"previous, 2024-03-04", "week, 2024-02-27"})
  void aComparisonScansTheEarlierDay(String with, String day) {
    long start = Fixtures.millis(day + "T00:00:00Z");
    TimedScan earlier =
        Objects.requireNonNull(plan("window=day&at=2024-03-05&compare=" + with).earlier());

    assertTiles(earlier.scan().getPeriod(), start, start + 24 * HOUR);
  }

  /** The oracle walks the earlier time on java.time's clock, in the shortest buckets of a step. */
  @ParameterizedTest
  @CsvSource({
    "Europe/Berlin, 2023-10-29", "Europe/Berlin, 2023-03-26",
    "Australia/Lord_Howe, 2023-04-02", "Australia/Lord_Howe, 2023-10-01",
    "America/Santiago, 2023-04-02", "America/Santiago, 2023-09-03",
    "America/Havana, 2023-11-05", "Pacific/Chatham, 2023-04-02",
    "Antarctica/Troll, 2023-10-29", "Antarctica/Troll, 2023-03-26",
    "Pacific/Apia, 2011-12-30"
  })
  void aStepOfAnyLengthIsComparedWithItsLocalTimesAWeekEarlier(String zoneName, LocalDate change) {
    ZoneId zone = ZoneId.of(zoneName);
    NamespaceDefinition namespace =
        Fixtures.NAMESPACE.toBuilder().setTimeZone(zoneOf(zone, change)).build();
    for (long minutes : new long[] {15, 30, 45, 75, 90, 120, 150, 180, 300, 360, 720, 2_880}) {
      for (LocalDate day : List.of(change, change.plusDays(7))) {
        String query =
            "compare=week&step=%dm&start=%s&end=%s"
                .formatted(minutes, day.minusDays(1), day.plusDays(2));
        QueryPlan plan = QueryValidator.validate(Fixtures.plan(query).request(), namespace);
        TimedScan present =
            TimePlanner.plan(
                plan, Timeline.of(plan, Fixtures.NOW, KeptBuckets.EVERYTHING, Optional.empty()));
        for (int i = 0; i < present.starts().size(); i++) {
          long start = present.starts().get(i);
          long length = minutes * 60_000;
          long from = local(zone, start) / length * length - 168 * HOUR;
          long first = start - 240 * HOUR;
          while (local(zone, first) < from) {
            first += HOUR / 4;
          }
          long end = first;
          while (local(zone, end) >= from && local(zone, end) < from + length) {
            end += HOUR / 4;
          }
          assertTiles(Objects.requireNonNull(present.earlier()).scan().getSlices(i), first, end);
        }
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "Australia/Lord_Howe, 2023-04-02, 390", "Australia/Lord_Howe, 2023-10-01, 330",
    "Europe/Berlin, 2023-10-29, 420", "Europe/Berlin, 2023-03-26, 300"
  })
  void stepsOfALengthAreComparedWithTheWholeStepsOfThePeriodBefore(
      String zoneName, LocalDate change, long firstMinutes) {
    ZoneId zone = ZoneId.of(zoneName);
    NamespaceDefinition namespace =
        Fixtures.NAMESPACE.toBuilder().setTimeZone(zoneOf(zone, change)).build();
    String query =
        "compare=period&step=6h&start=%s&end=%s".formatted(change.plusDays(1), change.plusDays(2));
    QueryPlan plan = QueryValidator.validate(Fixtures.plan(query).request(), namespace);

    TimedScan present =
        TimePlanner.plan(
            plan, Timeline.of(plan, Fixtures.NOW, KeptBuckets.EVERYTHING, Optional.empty()));

    long start = change.atStartOfDay(zone).toInstant().toEpochMilli();
    for (int i = 0; i < 4; i++) {
      long end = start + (i == 0 ? firstMinutes * 60_000 : 6 * HOUR);
      assertTiles(Objects.requireNonNull(present.earlier()).scan().getSlices(i), start, end);
      start = end;
    }
  }

  private static long local(ZoneId zone, long millis) {
    return millis
        + 1_000L * zone.getRules().getOffset(Instant.ofEpochMilli(millis)).getTotalSeconds();
  }

  /** A zone with its one change of clocks near a day. */
  private static TimeZone zoneOf(ZoneId zone, LocalDate day) {
    ZoneOffsetTransition change =
        zone.getRules().nextTransition(day.minusDays(2).atStartOfDay(zone).toInstant());
    return Calendars.toProto(
        Calendar.of(
            zone.getId(),
            new long[] {change.getInstant().toEpochMilli()},
            new long[] {
              1_000L * change.getOffsetBefore().getTotalSeconds(),
              1_000L * change.getOffsetAfter().getTotalSeconds()
            }));
  }

  private static TimedScan plan(String query) {
    QueryPlan plan = Fixtures.plan(query);
    return TimePlanner.plan(
        plan, Timeline.of(plan, Fixtures.NOW, KeptBuckets.EVERYTHING, Optional.empty()));
  }

  private static void assertTiles(Period period, long startMillis, long endMillis) {
    long next = startMillis;
    for (var interval :
        period.getAddedList().stream()
            .sorted(Comparator.comparingLong(each -> each.getStartMillis()))
            .toList()) {
      assertThat(interval.getStartMillis()).isEqualTo(next);
      next = interval.getEndMillis();
    }
    assertThat(next).isEqualTo(endMillis);
    assertThat(period.getSubtractedList()).isEmpty();
  }
}
