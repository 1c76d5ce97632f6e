package org.tallyring.topology.window;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.Random;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares {@link Calendar} with java.time. */
class CalendarTest {

  private static final long MINUTE = 60_000;
  private static final long HOUR = 60 * MINUTE;

  /** A base resolution of 20 minutes, to check that base buckets end with the hour. */
  private static final long BASE_RESOLUTION = 20 * MINUTE;

  /** Finest first. All time is omitted, because it has no boundaries. */
  private static final WindowLevel[] LEVELS = {
    WindowLevel.MINUTE, WindowLevel.HOUR, WindowLevel.DAY, WindowLevel.MONTH
  };

  private static long millis(String time) {
    return Instant.parse(time).toEpochMilli();
  }

  private static BucketWidth buckets(String zone) {
    return new BucketWidth(BASE_RESOLUTION, Zones.calendar(zone));
  }

  /** Random instants from 1840 to 2100, and instants around each offset transition. */
  private static LongStream moments(String zone) {
    Random random = new Random(zone.hashCode());
    long[] changes =
        Stream.iterate(
                ZoneId.of(zone).getRules().nextTransition(Instant.MIN),
                each ->
                    each != null
                        && each.getInstant().isBefore(Instant.parse("2100-01-01T00:00:00Z")),
                each -> ZoneId.of(zone).getRules().nextTransition(each.getInstant()))
            .mapToLong(each -> each.getInstant().toEpochMilli())
            .toArray();
    LongStream around =
        LongStream.of(changes)
            .flatMap(change ->
                LongStream.of(
                    change - 1,
                    change,
                    change + random.nextLong(-HOUR, HOUR),
                    change + random.nextLong(-24 * HOUR, 24 * HOUR),
                    change + random.nextLong(-48 * HOUR, 48 * HOUR)));
    return LongStream.concat(
        around, random.longs(200, millis("1840-01-01T00:00:00Z"), millis("2100-01-01T00:00:00Z")));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "Asia/Kolkata",
        "Asia/Kathmandu",
        "Europe/Berlin",
        "America/New_York",
        "America/Sao_Paulo",
        "America/St_Johns",
        "America/Juneau",
        "Australia/Lord_Howe",
        "Pacific/Apia",
        "Africa/Casablanca",
        "Asia/Manila",
        "Europe/Dublin",
        "Etc/GMT+5",
        "UTC"
      })
  void bucketsPartitionTimeAndMatchJavaTime(String name) {
    BucketWidth buckets = buckets(name);
    ZoneId zone = ZoneId.of(name);
    moments(name)
        .forEach(time -> {
          long finer = time;
          long finerEnd = time + 1;
          for (WindowLevel level : LEVELS) {
            long start = buckets.start(level, time);
            long end = buckets.end(level, start);
            assertThat(time)
                .as("%s %s", level, Instant.ofEpochMilli(time))
                .isBetween(start, end - 1);
            assertThat(start).isLessThanOrEqualTo(finer);
            assertThat(end).isGreaterThanOrEqualTo(finerEnd);
            assertThat(buckets.start(level, end)).as("no gap").isEqualTo(end);
            assertThat(buckets.start(level, end - 1)).as("no overlap").isEqualTo(start);
            assertThat(buckets.previous(level, end)).isEqualTo(start);
            finer = start;
            finerEnd = end;
          }
        });
    moments(name)
        .forEach(time -> {
          LocalDate date = dateBegun(zone, time);
          assertThat(buckets.start(WindowLevel.DAY, time)).isEqualTo(begin(zone, date));
          assertThat(buckets.start(WindowLevel.MONTH, time))
              .isEqualTo(begin(zone, date.withDayOfMonth(1)));
          long hour = buckets.start(WindowLevel.HOUR, time);
          assertThat(
                  LocalDateTime.ofInstant(Instant.ofEpochMilli(hour), zone)
                      .truncatedTo(ChronoUnit.HOURS))
              .isEqualTo(
                  LocalDateTime.ofInstant(Instant.ofEpochMilli(time), zone)
                      .truncatedTo(ChronoUnit.HOURS));
          assertThat(buckets.end(WindowLevel.HOUR, hour) - hour).isLessThanOrEqualTo(HOUR);
        });
  }

  /** The latest date that has begun. It is not the local date after an overlap across midnight. */
  private static LocalDate dateBegun(ZoneId zone, long time) {
    LocalDate date = LocalDate.ofInstant(Instant.ofEpochMilli(time), zone);
    return begin(zone, date.plusDays(1)) <= time ? date.plusDays(1) : date;
  }

  private static long begin(ZoneId zone, LocalDate date) {
    return date.atStartOfDay(zone).toInstant().toEpochMilli();
  }

  @ParameterizedTest
  @CsvSource({
    "Europe/Berlin, DAY, 2026-03-29T10:00:00Z, PT23H",
    "Europe/Berlin, DAY, 2026-10-25T10:00:00Z, PT25H",
    "Europe/Berlin, MONTH, 2026-10-25T10:00:00Z, PT745H",
    "Australia/Lord_Howe, DAY, 2026-04-04T20:00:00Z, PT24H30M",
    "Australia/Lord_Howe, HOUR, 2026-04-04T15:10:00Z, PT30M",
    "Asia/Kolkata, HOUR, 2026-10-25T10:40:00Z, PT1H"
  })
  void bucketLengthsFollowOffsetTransitions(
      String zone, WindowLevel level, String time, Duration length) {
    BucketWidth buckets = buckets(zone);
    long start = buckets.start(level, millis(time));

    assertThat(Duration.ofMillis(buckets.end(level, start) - start)).isEqualTo(length);
  }

  @Test
  void skippedDateHasNoBucket() {
    BucketWidth apia = buckets("Pacific/Apia");
    long last = apia.start(WindowLevel.DAY, millis("2011-12-30T09:00:00Z"));

    assertThat(apia.calendar().text(last)).isEqualTo("2011-12-29T00:00:00-10:00");
    assertThat(apia.calendar().text(apia.end(WindowLevel.DAY, last)))
        .isEqualTo("2011-12-31T00:00:00+14:00");
  }

  @Test
  void rejectsMissingOffsetsAndUnorderedTransitions() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Calendar.of("Mars/Base", new long[] {1}, new long[] {0}))
        .withMessageStartingWith("time_zone: Mars/Base (expected: ");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Calendar.of("Mars/Base", new long[] {2, 1}, new long[] {0, 0, 0}));
  }
}
