package org.tallyring.mapping.time;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests parsing without {@code --time-format}. */
final class AnyTimeTest {

  private final TimeFormat any = TimeFormat.any(ZoneOffset.UTC, null);

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "2026-11-24                               | 2026-11-24T00:00:00Z",
        "2026-11-24T05:10:00Z                     | 2026-11-24T05:10:00Z",
        "2026-11-24T05:10:00.123456789Z           | 2026-11-24T05:10:00.123Z",
        "2026-11-24 05:10:00.5                    | 2026-11-24T05:10:00.500Z",
        "2026-11-24 05:10:00,25                   | 2026-11-24T05:10:00.250Z",
        "2026-11-24 05:10                         | 2026-11-24T05:10:00Z",
        "2026-11-24 5:10                          | 2026-11-24T05:10:00Z",
        "2026-11-24 05:10:00 UTC                  | 2026-11-24T05:10:00Z",
        "2026-11-24 05:10:00 GMT                  | 2026-11-24T05:10:00Z",
        "2026-11-24 05:10:00Z                     | 2026-11-24T05:10:00Z",
        "2026-11-24 05:10:00 +0530                | 2026-11-23T23:40:00Z",
        "2026-11-24 05:10:00+01                   | 2026-11-24T04:10:00Z",
        "2026-11-24T05:10:00-07:00                | 2026-11-24T12:10:00Z",
        "2026-11-24T05:10-07:00                   | 2026-11-24T12:10:00Z",
        "2026-11-24T05:10:00+01:00[Europe/Berlin] | 2026-11-24T04:10:00Z",
        "2026-11-24 05:10:00 America/New_York     | 2026-11-24T10:10:00Z",
        "2026/11/24 05:10                         | 2026-11-24T05:10:00Z",
        "2026/1/4                                 | 2026-01-04T00:00:00Z",
        "2026.11.24                               | 2026-11-24T00:00:00Z",
        "20261124                                 | 2026-11-24T00:00:00Z",
        "20261124T051000Z                         | 2026-11-24T05:10:00Z",
        "20261124051000                           | 2026-11-24T05:10:00Z",
        "202611240510                             | 2026-11-24T05:10:00Z",
        "Tue, 24 Nov 2026 05:10:00 GMT            | 2026-11-24T05:10:00Z",
        "Tue, 24 Nov 2026 05:10:00 +0100          | 2026-11-24T04:10:00Z",
        "Tue Nov 24 05:10:00 2026                 | 2026-11-24T05:10:00Z",
        "Tue Nov 24 05:10:00 +0100 2026           | 2026-11-24T04:10:00Z",
        "Tue Nov 24 2026 05:10:00 GMT+0100 (Central European Standard Time) | 2026-11-24T04:10:00Z",
        "24/Nov/2026:05:10:00 +0100               | 2026-11-24T04:10:00Z",
        "24-NOV-26                                | 2026-11-24T00:00:00Z",
        "24 November 2026                         | 2026-11-24T00:00:00Z",
        "November 24th, 2026 at 5:10 PM           | 2026-11-24T17:10:00Z",
        "Nov 24, 2026, 12:10 a.m.                 | 2026-11-24T00:10:00Z",
        "24 Sept 2026 12 pm                       | 2026-09-24T12:00:00Z",
        "24/11/2026                               | 2026-11-24T00:00:00Z",
        "11/24/2026 2:30 pm                       | 2026-11-24T14:30:00Z",
        "05:10 24.11.2026                         | 2026-11-24T05:10:00Z",
        "05:10 24-11-2026                         | 2026-11-24T05:10:00Z",
        "05/05/2026                               | 2026-05-05T00:00:00Z",
        "Nov 2026                                 | 2026-11-01T00:00:00Z",
        "2026-11                                  | 2026-11-01T00:00:00Z",
        "2026-12-31T23:59:60Z                     | 2026-12-31T23:59:59Z",
        "2026-12-31T24:00:00Z                     | 2027-01-01T00:00:00Z",
        "1795497000                               | 2026-11-24T05:10:00Z",
        "1795497000.25                            | 2026-11-24T05:10:00.250Z",
        "1795497000123                            | 2026-11-24T05:10:00.123Z",
        "1795497000123456                         | 2026-11-24T05:10:00.123Z",
        "1795497000123456789                      | 2026-11-24T05:10:00.123Z",
      })
  void parsesUnambiguousNotations(String text, Instant expected) {
    assertThat(Instant.ofEpochMilli(any.millis(text))).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "yesterday",
        "05:10",
        "24/11",
        "24 Nov",
        "13/13/2026",
        "2026-02-30",
        "2026-11-24 25:00",
        "2026-11-24 05:61",
        "2026-11-24 14:30 PM",
        "2026-11-24 05:10:00 noon",
        "2026-11-24 05:10:00 +01:00 +02:00",
        "2026-11-24 05:10 2027",
        "10.1.2.3",
        "1.2.3",
        "2026.5",
        "17",
        "46350.25",
        "2026-W48-2",
        "-1",
      })
  void rejectsInvalidTimesAndTimesWithoutADate(String text) {
    assertThatThrownBy(() -> any.millis(text))
        .isInstanceOf(DateTimeException.class)
        .hasMessageStartingWith("time: " + text + " (expected: a date");
  }

  @ParameterizedTest
  @ValueSource(strings = {"03/04/2026", "3.4.2026 05:10", "24/11/26", "03-04-26"})
  void rejectsAnAmbiguousDateWithoutAnOrder(String text) {
    assertThatThrownBy(() -> any.millis(text))
        .isInstanceOf(DateTimeException.class)
        .hasMessageContaining("--time-format dmy, mdy or ymd");
  }

  @ParameterizedTest
  @CsvSource({
    "dmy, 03/04/2026, 2026-04-03T00:00:00Z",
    "mdy, 03/04/2026, 2026-03-04T00:00:00Z",
    "ymd, 26/11/24, 2026-11-24T00:00:00Z",
    "dmy, 24/11/69, 1969-11-24T00:00:00Z",
    "dmy, 2026-04-03 05:10, 2026-04-03T05:10:00Z",
    "excel, 46350, 2026-11-24T00:00:00Z",
    "excel, 46350.2152777778, 2026-11-24T05:10:00Z",
  })
  void parsesWithAnExplicitDateOrderOrExcelFormat(String format, String text, Instant expected) {
    assertThat(Instant.ofEpochMilli(TimeFormat.of(format).millis(text))).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "Europe/Berlin, 2026-11-24 05:10:00 CET, 2026-11-24T04:10:00Z",
    "Europe/Berlin, Tue Nov 24 05:10:00 CET 2026, 2026-11-24T04:10:00Z",
    "Europe/Berlin, 2026-10-25 02:30 CEST, 2026-10-25T00:30:00Z",
    "Europe/Berlin, 2026-10-25 02:30 CET, 2026-10-25T01:30:00Z",
    "Europe/Berlin, 2026-11-24 05:10:00 +0300 MSK, 2026-11-24T02:10:00Z",
    "Asia/Shanghai, 2026-11-24 05:10 CST, 2026-11-23T21:10:00Z",
    "America/Chicago, 2026-11-24 05:10 CST, 2026-11-24T11:10:00Z",
    "Asia/Singapore, 2026-11-24 23:30:00 SGT, 2026-11-24T15:30:00Z",
    "Asia/Dubai, 2026-11-24 23:30:00 GST, 2026-11-24T19:30:00Z",
    "America/Sao_Paulo, 2018-02-17 23:30 BRST, 2018-02-18T01:30:00Z",
    "America/Sao_Paulo, 2018-02-17 23:30 BRT, 2018-02-18T02:30:00Z",
    "Europe/Moscow, 2010-07-01 12:00 MSD, 2010-07-01T08:00:00Z",
  })
  void resolvesZoneAbbreviationsInTheGivenZone(ZoneId zone, String text, Instant expected) {
    assertThat(Instant.ofEpochMilli(TimeFormat.any(zone, null).millis(text))).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "UTC, 2026-11-24 05:10:00 CST, CST",
    "Europe/Berlin, 2026-11-24 05:10:00 PST, PST",
    "America/New_York, 2026-07-01 05:10:00 EST, EST",
  })
  void rejectsAnAbbreviationThatTheZoneDidNotUse(ZoneId zone, String text, String name) {
    assertThatThrownBy(() -> TimeFormat.any(zone, null).millis(text))
        .isInstanceOf(DateTimeException.class)
        .hasMessage(
            "time: %s (expected: --time-zone with the region that used %s at that time, such as"
                + " Europe/Berlin for CET)",
            text, name);
  }

  @ParameterizedTest
  @CsvSource({
    "Asia/Kolkata, z, 2026-11-24 23:30 IST, 2026-11-24T18:00:00Z",
    "Asia/Kolkata, zzz, 2026-11-24 23:30 ist, 2026-11-24T18:00:00Z",
    "Asia/Kolkata, v, 2026-11-24 23:30 IST, 2026-11-24T18:00:00Z",
    "Asia/Jerusalem, z, 2026-11-24 23:30 IST, 2026-11-24T21:30:00Z",
    "Asia/Singapore, z, 2026-11-24 23:30 SGT, 2026-11-24T15:30:00Z",
    "Asia/Shanghai, z, 2026-11-24 23:30 CST, 2026-11-24T15:30:00Z",
    "Europe/Berlin, z, 2026-10-25 02:30 CEST, 2026-10-25T00:30:00Z",
    "Europe/Berlin, z, 2026-10-25 02:30 CET, 2026-10-25T01:30:00Z",
    "Europe/London, z, 2026-07-01 12:00 GMT, 2026-07-01T12:00:00Z",
    "UTC, z, 2026-11-24 23:30 CET, 2026-11-24T22:30:00Z",
    "UTC, z, 2026-07-01 12:00 EST, 2026-07-01T17:00:00Z",
    "UTC, z, 2026-11-24 23:30 Africa/Lagos, 2026-11-24T22:30:00Z",
    "UTC, XXX z, 2026-11-24 23:30 +05:30 IST, 2026-11-24T18:00:00Z",
    "UTC, zzzz, 2026-11-24 23:30 East Africa Time, 2026-11-24T20:30:00Z",
  })
  void aPatternReadsAnAbbreviationInTheGivenZoneOrIfItHasOneMeaning(
      ZoneId zone, String letters, String text, Instant expected) {
    TimeFormat format = TimeFormat.of("yyyy-MM-dd HH:mm " + letters, zone);

    assertThat(Instant.ofEpochMilli(format.millis(text))).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({"UTC, IST", "Europe/Berlin, CST"})
  void aPatternRejectsAnAbbreviationWithSeveralMeanings(ZoneId zone, String name) {
    assertThatThrownBy(
            () -> TimeFormat.of("yyyy-MM-dd HH:mm z", zone).millis("2026-11-24 23:30 " + name))
        .hasMessageContaining("--time-zone with the region that used " + name);
  }

  @Test
  void appliesTheGivenZoneToTimesWithoutOne() {
    TimeFormat berlin = TimeFormat.any(ZoneId.of("Europe/Berlin"), null);

    assertThat(Instant.ofEpochMilli(berlin.millis("2026-07-01 12:00:00")))
        .isEqualTo("2026-07-01T10:00:00Z");
    assertThat(Instant.ofEpochMilli(berlin.millis("2026-12-01"))).isEqualTo("2026-11-30T23:00:00Z");
    assertThat(Instant.ofEpochMilli(berlin.millis("2026-07-01T12:00:00Z")))
        .isEqualTo("2026-07-01T12:00:00Z");
    assertThat(
            Instant.ofEpochMilli(
                TimeFormat.of("dd.MM.yyyy HH:mm", ZoneId.of("Europe/Berlin"))
                    .millis("01.07.2026 12:00")))
        .isEqualTo("2026-07-01T10:00:00Z");
  }
}
