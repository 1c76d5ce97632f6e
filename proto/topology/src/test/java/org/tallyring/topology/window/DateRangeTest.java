package org.tallyring.topology.window;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Date ranges and calendar periods, with a fixed clock and about the default retention. */
final class DateRangeTest {

  private static final long NOW = millis("2024-11-20T14:20");
  private static final KeptBuckets KEPT =
      KeptBuckets.EVERYTHING
          .butOf(WindowLevel.MINUTE, millis("2024-11-19T12:20"))
          .butOf(WindowLevel.HOUR, millis("2024-10-11T14:00"))
          .butOf(WindowLevel.DAY, millis("2023-10-17T00:00"));

  private static long millis(String time) {
    return Instant.parse(time + ":00Z").toEpochMilli();
  }

  private static String text(@Nullable Interval interval) {
    return interval == null
        ? "none"
        : (Instant.ofEpochMilli(interval.startMillis())
                + " "
                + Instant.ofEpochMilli(interval.endMillis()))
            .replace(":00Z", "");
  }

  private static TimeSelection between(String start, String end) {
    return TimeSelection.between(Moment.at(millis(start)), Moment.at(millis(end)));
  }

  private static Interval resolve(TimeSelection selection) {
    return selection.resolve(NOW, 0, BucketWidth.MINUTE, KEPT).interval();
  }

  private static Comparison compare(CalendarPeriod period, Earlier earlier) {
    return TimeSelection.window(period, Moment.CURRENT)
        .compare(earlier, NOW, 0, BucketWidth.MINUTE, KEPT);
  }

  @Test
  void weekInProgressIsTruncatedToTheLastHour() {
    Comparison weeks = compare(CalendarPeriod.WEEK, Earlier.PERIOD);

    assertThat(text(weeks.present().interval())).isEqualTo("2024-11-18T00:00 2024-11-20T14:00");
    assertThat(text(weeks.before())).isEqualTo("2024-11-11T00:00 2024-11-13T14:00");
  }

  @Test
  void quarterInProgressIsTruncatedToTheLastDayIfEarlierHoursHaveExpired() {
    Comparison quarters = compare(CalendarPeriod.QUARTER, Earlier.PERIOD);

    assertThat(text(quarters.present().interval())).isEqualTo("2024-10-01T00:00 2024-11-20T00:00");
    assertThat(text(quarters.before())).isEqualTo("2024-07-01T00:00 2024-08-20T00:00");
  }

  @Test
  void aYearInProgressIsComparedWithMonthsAndDaysOfTheYearBefore() {
    assertThat(text(compare(CalendarPeriod.YEAR, Earlier.YEAR).before()))
        .isEqualTo("2023-01-01T00:00 2023-11-20T00:00");
  }

  @Test
  void expiredBoundariesAreRejectedUnlessTheRangeMayBeWider() {
    TimeSelection range = between("2023-03-05T00:00", "2023-06-01T00:00");

    assertThatThrownBy(() -> resolve(range)).isInstanceOf(NotKeptException.class);
    assertThat(text(resolve(range.around()))).isEqualTo("2023-03-01T00:00 2023-06-01T00:00");
  }
}
