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
import org.tallyring.topology.window.WindowLevel;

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
  void theEdgeStepsOfASeriesAreClipped() {
    TimedScan series = plan("step=week&start=2024-02-21&end=2024-02-28T05");

    assertThat(series.starts()).containsExactly(at("02-21T00:00"), at("02-26T00:00"));
    assertTiles(series.scan().getSlices(0), at("02-21T00:00"), at("02-26T00:00"));
    assertTiles(series.scan().getSlices(1), at("02-26T00:00"), at("02-28T05:00"));
  }

  /** Any time of day, because the clock decides how a span meets its steps. */
  @Test
  void theStepsOfAnyTimeTileTheTimeOfItsTotal() {
    Random random = new Random(140);
    for (int i = 0; i < 500; i++) {
      long now = Fixtures.NOW + random.nextLong(400 * 24 * HOUR);
      long start = now - random.nextLong(20 * HOUR, 30 * 24 * HOUR);
      List<String> times =
          List.of(
              "last=24h",
              "last=7d",
              "last=90m&at=sealed",
              "window=week&at=current",
              "window=month",
              "align=around&start=" + start + "&end=" + (start + random.nextLong(1, 19 * HOUR)));
      List<String> steps = List.of("hour", "6h", "day", "2d", "week", "month", "quarter", "year");
      String time = times.get(random.nextInt(times.size()));
      String query = time + "&step=" + steps.get(random.nextInt(steps.size()));
      KeptBuckets kept =
          KeptBuckets.EVERYTHING.butOf(WindowLevel.MINUTE, now / 60_000 * 60_000 - 26 * HOUR);
      TimedScan total = plan(time, now, kept);
      TimedScan series = plan(query.replace("align=around&", ""), now, kept);

      Period.Builder all = Period.newBuilder();
      series.scan().getSlicesList().forEach(all::mergeFrom);
      long first = total.label().getStartTime().getSeconds() * 1_000;
      assertThat(series.starts().get(0)).as("%s at %d", query, now).isEqualTo(first);
      assertTiles(all.build(), first, total.endMillis());
      assertTiles(series.scan().getPeriod(), first, total.endMillis());
      assertThat(series.label().getWider()).isEqualTo(total.label().getWider());
    }
  }

  @Test
  void aSlidingWindowKeepsTheClippedStepWithinItsHorizon() {
    KeptBuckets kept =
        KeptBuckets.EVERYTHING
            .butOf(WindowLevel.MINUTE, at("03-13T11:30"))
            .butOf(WindowLevel.HOUR, at("03-13T12:00"));

    TimedScan series = plan("step=hour&last=45m", Fixtures.NOW, kept);

    assertThat(series.starts()).containsExactly(at("03-13T11:45"), at("03-13T12:00"));
    assertThat(series.notes()).isEmpty();
  }

  @Test
  void aSeriesReportsThatExpiredBucketsWidenIt() {
    TimedScan series =
        plan(
            "step=month&start=2024-01-10T05&end=2024-02-20",
            Fixtures.NOW,
            KeptBuckets.EVERYTHING
                .butOf(WindowLevel.MINUTE, at("03-12T00:00"))
                .butOf(WindowLevel.HOUR, at("03-01T00:00")));

    assertTiles(series.scan().getSlices(0), at("01-10T00:00"), at("02-01T00:00"));
    assertThat(series.label().getWider()).isTrue();
    assertThat(series.notes())
        .singleElement()
        .asString()
        .startsWith("the result covers 2024-01-10T00:00:00Z to 2024-02-20T00:00:00Z");
  }

  @ParameterizedTest
  @CsvSource({
    "step=hour&last=24h&compare=period, 03-11T12:30, 03-12T12:30",
    "step=day&last=7d&compare=period, 02-28T12:30, 03-06T12:30",
    "step=6h&last=24h&compare=week, 03-05T12:30, 03-06T12:30",
    "step=week&window=month&at=2024-02&compare=week, 01-25T00:00, 02-23T00:00",
    "step=month&start=2024-03-05&end=2024-03-31&compare=period, 02-05T00:00, 03-01T00:00"
  })
  void aClippedStepIsComparedWithTheSamePartOfTheEarlierStep(
      String query, String start, String end) {
    Period.Builder all = Period.newBuilder();
    Objects.requireNonNull(plan(query).earlier()).scan().getSlicesList().forEach(all::mergeFrom);

    assertTiles(all.build(), at(start), at(end));
  }

  @Test
  void aClippedStepHasNoComparisonIfTheSamePartHasExpired() {
    KeptBuckets kept = KeptBuckets.EVERYTHING.butOf(WindowLevel.MINUTE, at("03-12T10:30"));
    TimedScan series = plan("step=hour&last=2h&compare=week", Fixtures.NOW, kept);

    assertThat(Objects.requireNonNull(series.earlier()).scan().getSlicesList())
        .map(Period::getAddedCount)
        .containsExactly(0, 1, 0);
  }

  private static long at(String time) {
    return Fixtures.millis("2024-" + time + ":00Z");
  }

  @ParameterizedTest
  @CsvSource({"previous, 2024-03-04", "week, 2024-02-27"})
  void aComparisonScansTheEarlierDay(String with, String day) {
    long start = Fixtures.millis(day + "T00:00:00Z");
    TimedScan earlier =
        Objects.requireNonNull(plan("window=day&at=2024-03-05&compare=" + with).earlier());

    assertTiles(earlier.scan().getPeriod(), start, start + 24 * HOUR);
  }

  /**
   * The oracle walks the earlier time on java.time's clock. Next to a change of clocks, the earlier
   * steps need only join without a gap or an overlap.
   */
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
                .formatted(minutes, day.minusDays(3), day.plusDays(4));
        QueryPlan plan = QueryValidator.validate(Fixtures.plan(query).request(), namespace);
        TimedScan present =
            TimePlanner.plan(
                plan, Timeline.of(plan, Fixtures.NOW, KeptBuckets.EVERYTHING, Optional.empty()));
        TimedScan earlier = Objects.requireNonNull(present.earlier());
        Period.Builder all = Period.newBuilder();
        earlier.scan().getSlicesList().forEach(all::mergeFrom);
        assertTiles(
            all.build(),
            day.minusDays(10).atStartOfDay(zone).toInstant().toEpochMilli(),
            day.minusDays(3).atStartOfDay(zone).toInstant().toEpochMilli());
        long changeMillis = namespace.getTimeZone().getChangeSeconds(0) * 1_000;
        for (int i = 0; i < present.starts().size(); i++) {
          long start = present.starts().get(i);
          if (i == 0 || i == present.starts().size() - 1) {
            // These may be clipped.
            continue;
          }
          long length = minutes * 60_000;
          if (start <= changeMillis + 2 * HOUR && changeMillis <= present.starts().get(i + 1)) {
            continue;
          }
          long from = local(zone, start) / length * length - 168 * HOUR;
          long first = start - 240 * HOUR;
          while (local(zone, first) < from) {
            first += HOUR / 4;
          }
          long end = first;
          while (local(zone, end) < from + length) {
            end += HOUR / 4;
          }
          assertTiles(earlier.scan().getSlices(i), first, end);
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
    return plan(query, Fixtures.NOW, KeptBuckets.EVERYTHING);
  }

  private static TimedScan plan(String query, long nowMillis, KeptBuckets kept) {
    QueryPlan plan = Fixtures.plan(query);
    return TimePlanner.plan(plan, Timeline.of(plan, nowMillis, kept, Optional.empty()));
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
