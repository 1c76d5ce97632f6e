package org.tallyring.topology.window;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the choice of the earlier period. The current time is Monday, 2026-12-21T14:20:30Z. */
class CompareTest {

  private static final long NOW = millis("2026-12-21T14:20:30Z");
  private static final long LATENESS = 60_000;

  /** Minutes are retained for 26 hours, hours for 40 days, and days for 400 days. */
  private static final KeptBuckets KEPT =
      KeptBuckets.EVERYTHING
          .butOf(WindowLevel.MINUTE, millis("2026-12-20T12:20:00Z"))
          .butOf(WindowLevel.HOUR, millis("2026-11-11T14:00:00Z"))
          .butOf(WindowLevel.DAY, millis("2025-11-16T00:00:00Z"));

  private static long millis(String time) {
    return Instant.parse(time).toEpochMilli();
  }

  private static String text(Interval interval) {
    return interval.level()
        + " "
        + Instant.ofEpochMilli(interval.startMillis())
        + " "
        + Instant.ofEpochMilli(interval.endMillis());
  }

  private static TimeSelection selection(String levelOrLength, String at) {
    Moment moment =
        switch (at) {
          case "current" -> Moment.CURRENT;
          case "sealed" -> Moment.SEALED;
          default -> Moment.at(millis(at));
        };
    return levelOrLength.startsWith("PT")
        ? TimeSelection.span(Duration.parse(levelOrLength), moment)
        : TimeSelection.window(WindowLevel.valueOf(levelOrLength), moment);
  }

  @ParameterizedTest
  @CsvSource({
    // A completed window is compared with a whole earlier one.
    "DAY, sealed, WEEK, DAY 2026-12-20T00:00:00Z 2026-12-21T00:00:00Z,"
        + " DAY 2026-12-13T00:00:00Z 2026-12-14T00:00:00Z",
    "DAY, sealed, YEAR, DAY 2026-12-20T00:00:00Z 2026-12-21T00:00:00Z,"
        + " DAY 2025-12-21T00:00:00Z 2025-12-22T00:00:00Z",
    "HOUR, sealed, PERIOD, HOUR 2026-12-21T13:00:00Z 2026-12-21T14:00:00Z,"
        + " HOUR 2026-12-21T12:00:00Z 2026-12-21T13:00:00Z",
    "MONTH, sealed, PERIOD, MONTH 2026-11-01T00:00:00Z 2026-12-01T00:00:00Z,"
        + " MONTH 2026-10-01T00:00:00Z 2026-11-01T00:00:00Z",
    "MONTH, sealed, YEAR, MONTH 2026-11-01T00:00:00Z 2026-12-01T00:00:00Z,"
        + " MONTH 2025-11-01T00:00:00Z 2025-12-01T00:00:00Z",
    // A window in progress is truncated to its elapsed minutes, hours or days.
    "DAY, current, PERIOD, HOUR 2026-12-21T00:00:00Z 2026-12-21T14:00:00Z,"
        + " HOUR 2026-12-20T00:00:00Z 2026-12-20T14:00:00Z",
    "DAY, current, WEEK, HOUR 2026-12-21T00:00:00Z 2026-12-21T14:00:00Z,"
        + " HOUR 2026-12-14T00:00:00Z 2026-12-14T14:00:00Z",
    "HOUR, current, PERIOD, MINUTE 2026-12-21T14:00:00Z 2026-12-21T14:20:00Z,"
        + " MINUTE 2026-12-21T13:00:00Z 2026-12-21T13:20:00Z",
    "MONTH, current, PERIOD, DAY 2026-12-01T00:00:00Z 2026-12-21T00:00:00Z,"
        + " DAY 2026-11-01T00:00:00Z 2026-11-21T00:00:00Z",
    // A span that ends now keeps its length, and ends with the last complete bucket that both
    // retain.
    "PT1H, current, PERIOD, MINUTE 2026-12-21T13:20:00Z 2026-12-21T14:20:00Z,"
        + " MINUTE 2026-12-21T12:20:00Z 2026-12-21T13:20:00Z",
    "PT1H, current, WEEK, HOUR 2026-12-21T13:00:00Z 2026-12-21T14:00:00Z,"
        + " HOUR 2026-12-14T13:00:00Z 2026-12-14T14:00:00Z",
    "PT24H, current, WEEK, HOUR 2026-12-20T14:00:00Z 2026-12-21T14:00:00Z,"
        + " HOUR 2026-12-13T14:00:00Z 2026-12-14T14:00:00Z",
    "PT24H, sealed, PERIOD, HOUR 2026-12-20T14:00:00Z 2026-12-21T14:00:00Z,"
        + " HOUR 2026-12-19T14:00:00Z 2026-12-20T14:00:00Z",
    "PT168H, current, WEEK, HOUR 2026-12-14T14:00:00Z 2026-12-21T14:00:00Z,"
        + " HOUR 2026-12-07T14:00:00Z 2026-12-14T14:00:00Z",
    "PT720H, current, PERIOD, DAY 2026-11-21T00:00:00Z 2026-12-21T00:00:00Z,"
        + " DAY 2026-10-22T00:00:00Z 2026-11-21T00:00:00Z",
    "PT24H, current, YEAR, DAY 2026-12-20T00:00:00Z 2026-12-21T00:00:00Z,"
        + " DAY 2025-12-21T00:00:00Z 2025-12-22T00:00:00Z",
    "PT2H, 2026-12-21T12:00:00Z, WEEK, MINUTE 2026-12-21T10:00:00Z 2026-12-21T12:00:00Z,"
        + " HOUR 2026-12-14T10:00:00Z 2026-12-14T12:00:00Z"
  })
  void comparesWithTheSamePartOfTheEarlierPeriod(
      String levelOrLength, String at, Earlier with, String present, String before) {
    Comparison comparison =
        selection(levelOrLength, at).compare(with, NOW, LATENESS, BucketWidth.MINUTE, KEPT);

    assertThat(text(comparison.present().interval())).isEqualTo(present);
    assertThat(comparison.before()).isNotNull().extracting(CompareTest::text).isEqualTo(before);
  }

  @ParameterizedTest
  @CsvSource({
    "HOUR, 2026-12-21T00:00:00Z, 2026-12-21T05:00:00Z, WEEK, 2026-12-14T00:00:00Z 2026-12-14T05:00:00Z",
    "DAY, 2026-12-01T00:00:00Z, 2026-12-08T00:00:00Z, PERIOD, 2026-11-24T00:00:00Z 2026-12-01T00:00:00Z",
    "MONTH, 2026-10-01T00:00:00Z, 2026-12-01T00:00:00Z, PERIOD, 2026-08-01T00:00:00Z 2026-10-01T00:00:00Z",
    "MONTH, 2026-02-01T00:00:00Z, 2026-04-01T00:00:00Z, YEAR, 2025-02-01T00:00:00Z 2025-04-01T00:00:00Z"
  })
  void comparesASeriesWithTheSameNumberOfBuckets(
      WindowLevel step, String start, String end, Earlier with, String before) {
    Interval series = new Interval(step, millis(start), millis(end));

    assertThat(text(with.of(series))).isEqualTo(step + " " + before);
    assertThat(with.of(series).size()).isEqualTo(series.size());
  }

  @ParameterizedTest
  @CsvSource({
    // Daylight saving time ended on 2026-10-25, and began on 2026-03-29.
    "DAY, 2026-10-26T12:00:00Z, WEEK, 2026-10-18T22:00:00Z 2026-10-19T22:00:00Z",
    "DAY, 2026-10-25T12:00:00Z, WEEK, 2026-10-17T22:00:00Z 2026-10-18T22:00:00Z",
    "DAY, 2026-10-26T12:00:00Z, PERIOD, 2026-10-24T22:00:00Z 2026-10-25T23:00:00Z",
    "HOUR, 2026-10-26T09:00:00Z, WEEK, 2026-10-19T08:00:00Z 2026-10-19T09:00:00Z",
    "HOUR, 2026-10-25T00:00:00Z, WEEK, 2026-10-18T00:00:00Z 2026-10-18T01:00:00Z",
    "HOUR, 2026-10-25T01:00:00Z, WEEK, 2026-10-18T00:00:00Z 2026-10-18T01:00:00Z",
    "HOUR, 2026-11-01T01:00:00Z, WEEK, 2026-10-25T00:00:00Z 2026-10-25T01:00:00Z",
    "HOUR, 2026-04-05T00:00:00Z, WEEK, none",
    "HOUR, 2026-04-05T01:00:00Z, WEEK, 2026-03-29T01:00:00Z 2026-03-29T02:00:00Z",
    "MONTH, 2026-10-25T12:00:00Z, PERIOD, 2026-08-31T22:00:00Z 2026-09-30T22:00:00Z",
    "PT24H, 2026-10-26T09:00:00Z, WEEK, 2026-10-18T08:00:00Z 2026-10-19T08:00:00Z"
  })
  void comparesByLocalTimeAcrossDaylightSavingTransitions(
      String levelOrLength, String at, Earlier with, String before) {
    BucketWidth berlin = BucketWidth.MINUTE.in(Zones.calendar("Europe/Berlin"));

    Interval found =
        selection(levelOrLength, at)
            .compare(with, NOW, LATENESS, berlin, KeptBuckets.EVERYTHING)
            .before();

    assertThat(found == null ? "none" : text(found).replaceFirst(".* (.* )", "$1"))
        .isEqualTo(before);
  }

  @Test
  void alignsSeriesHoursByLocalTime() {
    BucketWidth berlin = BucketWidth.MINUTE.in(Zones.calendar("Europe/Berlin"));
    // From midnight to 05:00; the hour from 02:00 was repeated.
    Interval putBack =
        new Interval(
            WindowLevel.HOUR,
            berlin,
            millis("2026-10-24T22:00:00Z"),
            millis("2026-10-25T04:00:00Z"));
    Interval before = Earlier.WEEK.of(putBack);

    assertThat(text(before)).isEqualTo("HOUR 2026-10-17T22:00:00Z 2026-10-18T03:00:00Z");
    assertThat(Earlier.WEEK.places(putBack, before)).containsExactly(0, 1, 2, 2, 3, 4);

    // A week after the night that skipped 02:00.
    Interval after =
        new Interval(
            WindowLevel.HOUR,
            berlin,
            millis("2026-04-04T22:00:00Z"),
            millis("2026-04-05T03:00:00Z"));
    assertThat(Earlier.WEEK.places(after, Earlier.WEEK.of(after))).containsExactly(0, 1, -1, 2, 3);
  }

  @Test
  void alignsASeriesOfWholeMonthsByItsDays() {
    Interval march =
        new Interval(
            WindowLevel.DAY, millis("2026-03-01T00:00:00Z"), millis("2026-04-01T00:00:00Z"));
    Interval february = Earlier.PERIOD.of(march);

    assertThat(text(february)).isEqualTo("DAY 2026-02-01T00:00:00Z 2026-03-01T00:00:00Z");
    assertThat(Earlier.PERIOD.places(march, february)).startsWith(0, 1).endsWith(27, -1, -1, -1);
    assertThat(text(Earlier.YEAR.of(march)))
        .isEqualTo("DAY 2025-03-01T00:00:00Z 2025-04-01T00:00:00Z");
  }

  @Test
  void omitsAnExpiredEarlierPeriod() {
    Comparison comparison =
        selection("HOUR", "sealed").compare(Earlier.YEAR, NOW, LATENESS, BucketWidth.MINUTE, KEPT);

    assertThat(text(comparison.present().interval()))
        .isEqualTo("HOUR 2026-12-21T13:00:00Z 2026-12-21T14:00:00Z");
    assertThat(comparison.before()).isNull();
  }

  @ParameterizedTest
  @CsvSource({
    "ALL, WEEK, compare: cannot be used with all time",
    "MONTH, WEEK, compare: week (expected: "
  })
  void rejectsAComparisonWithoutAnEarlierPeriod(String level, Earlier with, String message) {
    TimeSelection selection = selection(level, "current");

    assertThatIllegalArgumentException()
        .isThrownBy(() -> selection.compare(with, NOW, LATENESS, BucketWidth.MINUTE, KEPT))
        .withMessageStartingWith(message);
  }
}
