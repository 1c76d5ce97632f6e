package org.tallyring.query.plan;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.proto.internal.v1.Period;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.Window;
import org.tallyring.query.Fixtures;
import org.tallyring.topology.window.KeptBuckets;
import org.tallyring.topology.window.WindowLevel;

/** The times that short spans, default steps and comparisons resolve to. */
final class PeriodsTest {

  private static final long NOW = at("2024-03-13T12:30:05");

  private static final KeptBuckets DEFAULT_RETENTION =
      KeptBuckets.EVERYTHING
          .butOf(WindowLevel.MINUTE, at("2024-03-12T10:30:00"))
          .butOf(WindowLevel.HOUR, at("2024-02-02T12:00:00"))
          .butOf(WindowLevel.DAY, at("2023-02-07T00:00:00"));

  @ParameterizedTest
  @CsvSource({
    "last=1m,                             12:29, 12:31, false",
    "last=90s,                            12:28, 12:31, false",
    "last=9m,                             12:21, 12:31, false",
    "last=10m,                            12:21, 12:31, true",
    "last=1m&align=around,                12:29, 12:31, false",
    "last=1m&at=sealed,                   12:28, 12:29, true",
    "last=2m&at=2024-03-13T12:10:00,      12:08, 12:10, true",
    "last=2m&at=2024-03-13T12:10:05,      12:08, 12:11, false",
    "last=90s&at=2024-03-13T12:10:00,     12:08, 12:10, false",
    "last=1m&step=minute,                 12:29, 12:31, false",
    "last=1m&step=hour,                   12:29, 12:31, false",
    "'last=1m&steps=views,sales',         12:29, 12:31, false"
  })
  void aShortSpanCoversItsLength(String query, String start, String end, boolean exact) {
    AnswerLabel label = plan(query, DEFAULT_RETENTION).label();

    assertThat(text(label)).isEqualTo("2024-03-13T%s:00Z 2024-03-13T%s:00Z", start, end);
    assertThat(label.getExact()).isEqualTo(exact);
    assertThat(label.getWider()).isEqualTo(!exact);
  }

  @Test
  void aSpanIsShortInTheBucketsThatServeIt() {
    AnswerLabel label =
        plan("last=3h", DEFAULT_RETENTION.butOf(WindowLevel.MINUTE, at("2024-03-13T11:30:00")))
            .label();

    assertThat(text(label)).isEqualTo("2024-03-13T09:00:00Z 2024-03-13T13:00:00Z");
    assertThat(label.getExact()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    "start=2024-03-01,               WINDOW_HOUR,  2024-03-01T00:00:00Z",
    "start=2024-01-13,               WINDOW_DAY,   2024-01-13T00:00:00Z",
    "start=2024-01-13&expected=true, WINDOW_DAY,   2024-01-13T00:00:00Z",
    "last=60d,                       WINDOW_DAY,   2024-01-14T00:00:00Z",
    "window=month&at=2024-02,        WINDOW_DAY,   2024-02-01T00:00:00Z",
    "start=2023-01-01,               WINDOW_MONTH, 2023-01-01T00:00:00Z",
    "start=2023-01-01&expected=true, WINDOW_DAY,   2023-02-07T00:00:00Z",
    "window=all,                     WINDOW_MONTH, 2023-01-01T00:00:00Z"
  })
  void anAutomaticStepIsRetainedForTheWholeTime(String query, Window step, Instant start) {
    AnswerLabel label = plan("step=auto&" + query, DEFAULT_RETENTION).label();

    assertThat(label.getWindow()).isEqualTo(step);
    assertThat(label.getStartTime().getSeconds()).isEqualTo(start.getEpochSecond());
  }

  @ParameterizedTest
  @CsvSource({
    "window=month&at=current&compare=period,    WINDOW_DAY",
    "last=30d&compare=period,                   WINDOW_DAY",
    "window=year&at=current&compare=year,       WINDOW_MONTH",
    "window=week&compare=period,                WINDOW_HOUR",
    "last=6h&compare=year,                      WINDOW_HOUR",
    "window=week&at=2023-06-01&compare=year,    WINDOW_DAY",
    "start=2023-02-08&compare=week,             WINDOW_DAY"
  })
  void anAutomaticStepIsRetainedForTheComparedTimeIfPossible(String query, Window step) {
    assertThat(plan("step=auto&" + query, DEFAULT_RETENTION).label().getWindow()).isEqualTo(step);
  }

  @Test
  void anAutomaticStepStaysWithinTheLimitOfPoints() {
    assertThat(plan("step=auto&start=2022-01-01", KeptBuckets.EVERYTHING).label().getWindow())
        .isEqualTo(Window.WINDOW_DAY);
    assertThat(
            plan("step=auto&start=2023-06-01&include=views@all,sales@all", KeptBuckets.EVERYTHING)
                .label()
                .getWindow())
        .isEqualTo(Window.WINDOW_DAY);
  }

  @ParameterizedTest
  @CsvSource({
    "window=month&at=2023-11, period",
    "window=month&at=2023-12, period",
    "window=month&at=2023-03, period",
    "window=month&at=2024-02, period",
    "window=month&at=2024-02, year",
    "window=month&at=2023-11, year",
    "window=quarter&at=2023-11, period",
    "window=week&at=2023-11-01, year",
    "start=2023-10-01&end=2023-12-01, period",
    "start=2023-11-03&end=2023-11-13, period"
  })
  void theEarlierLineCoversTheTimeOfTheEarlierTotal(String time, String compare) {
    String query = time + "&compare=" + compare;
    AnswerLabel total = earlier(query).label();
    for (String step : List.of("hour", "6h", "day", "2d", "week")) {
      TimedScan line = earlier(query + "&step=" + step);

      assertThat(text(line.label())).as(step).isEqualTo(text(total));
      long next = total.getStartTime().getSeconds() * 1_000;
      for (Period slice : line.scan().getSlicesList()) {
        for (var part : slice.getAddedList()) {
          assertThat(part.getStartMillis()).as(step).isEqualTo(next);
          next = part.getEndMillis();
        }
      }
      assertThat(next).as(step).isEqualTo(total.getEndTime().getSeconds() * 1_000);
    }
  }

  @Test
  void monthsAreAlignedByTheirDays() {
    String november = "window=month&at=2023-11&step=day&compare=period";
    List<Period> october = earlier(november).scan().getSlicesList();

    assertThat(october.get(14).getAdded(0).getStartMillis()).isEqualTo(at("2023-10-15T00:00:00"));
    assertThat(october.get(29).getAdded(0).getStartMillis()).isEqualTo(at("2023-10-30T00:00:00"));
    assertThat(plan(november, KeptBuckets.EVERYTHING).notes()).hasSize(1);
    assertThat(earlier("window=month&at=2023-12&step=day&compare=period").scan().getSlices(30))
        .isEqualTo(Period.getDefaultInstance());
  }

  private static TimedScan earlier(String query) {
    return Objects.requireNonNull(plan(query, KeptBuckets.EVERYTHING).earlier());
  }

  private static TimedScan plan(String query, KeptBuckets kept) {
    QueryPlan plan = Fixtures.plan(query);
    Extent extent = new Extent(at("2023-01-01T00:00:00"), NOW, kept);
    return TimePlanner.plan(plan, Timeline.of(plan, NOW, kept, Optional.of(extent)));
  }

  private static String text(AnswerLabel label) {
    return Instant.ofEpochSecond(label.getStartTime().getSeconds())
        + " "
        + Instant.ofEpochSecond(label.getEndTime().getSeconds());
  }

  private static long at(String time) {
    return Fixtures.millis(time + "Z");
  }
}
