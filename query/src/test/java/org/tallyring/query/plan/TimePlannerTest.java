package org.tallyring.query.plan;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.Comparator;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.proto.internal.v1.Period;
import org.tallyring.query.Fixtures;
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
