package org.tallyring.topology.window;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests spans whose base buckets have expired. */
final class SpanTest {

  private static final long MINUTE = 60_000;
  private static final long LATENESS = 60_000;
  private static final long NOW = millis("2026-12-15T10:30:20Z");

  /** The retention cutoffs in December, when only days remain of early October. */
  private static final KeptBuckets DAYS_OF_OCTOBER =
      KeptBuckets.EVERYTHING
          .butOf(WindowLevel.MINUTE, millis("2026-11-30T16:00:00Z"))
          .butOf(WindowLevel.HOUR, millis("2026-10-22T18:00:00Z"));

  private static final List<WindowLevel> LEVELS =
      List.of(WindowLevel.MINUTE, WindowLevel.HOUR, WindowLevel.DAY, WindowLevel.MONTH);

  @Test
  void losAngelesDayIsNotServedFromUtcDaysUnlessWidened() {
    TimeSelection day = last("P1D", "2026-10-02T07:00:00Z");

    assertThatThrownBy(() -> resolve(day, DAYS_OF_OCTOBER))
        .isInstanceOf(NotKeptException.class)
        .hasMessage(
            "last: PT24H until 2026-10-02T07:00:00Z (expected: whole UTC days, because finer buckets of that time have expired; nearest: last=1d at=2026-10-02T00:00:00Z,"
                + " last=1d at=2026-10-03T00:00:00Z, align=around for 2026-10-01T00:00:00Z to"
                + " 2026-10-03T00:00:00Z)")
        .extracting(expired -> ((NotKeptException) expired).keptFromMillis())
        .isEqualTo(millis("2026-11-30T16:00:00Z"));
    assertThat(resolve(day.around(), DAYS_OF_OCTOBER))
        .isEqualTo(
            new Resolved(
                interval(WindowLevel.DAY, "2026-10-01T00:00:00Z", "2026-10-03T00:00:00Z"),
                true,
                true,
                false,
                Resolved.State.FINAL,
                null));
  }

  @ParameterizedTest
  @CsvSource({
    // length, end, level, start of the interval
    "P1D,   2026-10-02T00:00:00Z, DAY,  2026-10-01T00:00:00Z",
    "P10DT23H59M0.001S, 2026-10-11T23:59:00.001Z, DAY,  2026-10-01T00:00:00Z",
    "P31D,  2026-11-01T00:00:00Z, DAY, 2026-10-01T00:00:00Z",
    "PT5H,  2026-11-01T05:00:00Z, HOUR, 2026-11-01T00:00:00Z",
  })
  void coarserBucketsServeAnAlignedSpan(
      Duration length, Instant end, WindowLevel level, Instant start) {
    TimeSelection selection = TimeSelection.span(length, Moment.at(end.toEpochMilli()));
    Resolved resolved = resolve(selection, DAYS_OF_OCTOBER);

    assertThat(resolved.interval())
        .isEqualTo(
            new Interval(
                level, start.toEpochMilli(), WindowLevel.MINUTE.endAtOrAfter(end.toEpochMilli())));
    assertThat(resolved.isWider()).isFalse();
    assertThat(resolve(selection.around(), DAYS_OF_OCTOBER)).isEqualTo(resolved);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        // length, end, suggestion in the error
        "PT36H | 2026-10-03T00:00:00Z | last=2d at=2026-10-03T00:00:00Z, last=1d"
            + " at=2026-10-03T00:00:00Z,",
        "PT1M  | 2026-11-02T05:30:00Z | nearest: align=around for 2026-11-02T05:00:00Z to"
            + " 2026-11-02T06:00:00Z)",
        "PT90M | 2026-11-02T05:30:00Z | last=1h at=2026-11-02T05:00:00Z, last=2h"
            + " at=2026-11-02T06:00:00Z,",
      })
  void errorSuggestsTheNearestSpans(String length, String end, String suggestion) {
    assertThatThrownBy(() -> resolve(last(length, end), DAYS_OF_OCTOBER))
        .isInstanceOf(NotKeptException.class)
        .hasMessageContaining(suggestion);
  }

  @Test
  void spanEndingNowIncludesTheOpenBucket() {
    Interval week = interval(WindowLevel.HOUR, "2026-12-08T11:00:00Z", "2026-12-15T11:00:00Z");
    for (Moment now :
        List.of(
            Moment.CURRENT, Moment.at(NOW), Moment.at(NOW - MINUTE + 1), Moment.at(NOW + MINUTE))) {
      Resolved resolved =
          resolve(TimeSelection.span(Duration.ofDays(7), now), keptFrom(WindowLevel.MINUTE, NOW));
      assertThat(resolved).isEqualTo(new Resolved(week, true, false, Resolved.State.CHANGING));
    }
    assertThatThrownBy(() ->
            resolve(
                TimeSelection.span(Duration.ofDays(7), Moment.at(NOW - MINUTE)),
                keptFrom(WindowLevel.MINUTE, NOW)))
        .isInstanceOf(NotKeptException.class);
  }

  @Test
  void spanEndingNowStartsNoEarlierThanRequested() {
    KeptBuckets days = keptFrom(WindowLevel.HOUR, NOW).and(keptFrom(WindowLevel.MINUTE, NOW));
    TimeSelection dayAndHalf = TimeSelection.span(Duration.ofHours(36), Moment.CURRENT);

    assertThatThrownBy(() -> resolve(dayAndHalf, days))
        .hasMessageContaining(
            "last: PT36H (expected: whole UTC days, because finer buckets of that time have expired; nearest: last=2d at=current, last=1d at=current, align=around for"
                + " 2026-12-13T00:00:00Z to 2026-12-16T00:00:00Z)");
    assertThat(resolve(dayAndHalf.around(), days).interval())
        .isEqualTo(interval(WindowLevel.DAY, "2026-12-13T00:00:00Z", "2026-12-16T00:00:00Z"));
    assertThatThrownBy(() -> resolve(TimeSelection.span(Duration.ofHours(36), Moment.SEALED), days))
        .hasMessageContaining("last=2d at=2026-12-15T00:00:00Z, last=1d at=2026-12-15T00:00:00Z");
  }

  @Test
  void rejectsAlignAroundForAWindow() {
    assertThatThrownBy(() -> TimeSelection.window(WindowLevel.DAY, Moment.CURRENT).around())
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("align: around requires last or start");
  }

  @Test
  void comparesAtALevelThatBothSpansRetain() {
    KeptBuckets kept = keptFrom(WindowLevel.MINUTE, NOW - Duration.ofHours(26).toMillis());
    TimeSelection day = TimeSelection.span(Duration.ofDays(1), Moment.CURRENT);

    assertThat(resolve(day, kept).interval().level()).isEqualTo(WindowLevel.MINUTE);
    Comparison hours = compare(day, kept);
    assertThat(hours.present().interval())
        .isEqualTo(interval(WindowLevel.HOUR, "2026-12-14T11:00:00Z", "2026-12-15T11:00:00Z"));
    assertThat(hours.before())
        .isEqualTo(interval(WindowLevel.HOUR, "2026-12-13T11:00:00Z", "2026-12-14T11:00:00Z"));
    assertThat(compare(TimeSelection.span(Duration.ofHours(13), Moment.CURRENT), kept).before())
        .isEqualTo(interval(WindowLevel.MINUTE, "2026-12-14T08:31:00Z", "2026-12-14T21:31:00Z"));
  }

  @Test
  void omitsThePrecedingPeriodIfItHasExpired() {
    KeptBuckets kept = keptFrom(WindowLevel.MINUTE, NOW - Duration.ofHours(26).toMillis());
    Comparison atMinute = compare(last("P1D", "2026-12-15T10:15:00Z"), kept);
    assertThat(atMinute.present().interval())
        .isEqualTo(interval(WindowLevel.MINUTE, "2026-12-14T10:15:00Z", "2026-12-15T10:15:00Z"));
    assertThat(atMinute.before()).isNull();

    // The open day is too incomplete to compare.
    KeptBuckets brief = kept.butOf(WindowLevel.HOUR, NOW - Duration.ofHours(26).toMillis());
    Comparison present = compare(TimeSelection.span(Duration.ofDays(1), Moment.CURRENT), brief);
    assertThat(present.present().interval().level()).isEqualTo(WindowLevel.MINUTE);
    assertThat(present.before()).isNull();

    TimeSelection hour = TimeSelection.window(WindowLevel.HOUR, Moment.CURRENT);
    assertThat(compare(hour, keptFrom(WindowLevel.HOUR, millis("2026-12-15T10:00:00Z"))).before())
        .isNull();
    assertThat(compare(hour, KeptBuckets.EVERYTHING).before())
        .isEqualTo(Interval.window(WindowLevel.HOUR, millis("2026-12-15T09:00:00Z")));
  }

  @Property
  void spanWithAnExplicitEndCoversExactlyTheRequestedTime(@ForAll("questions") SpanQuery query) {
    Resolved resolved =
        query.resolveOrNull(TimeSelection.span(query.length(), Moment.at(query.at())));

    if (resolved == null) {
      assertThat(LEVELS)
          .as("levels that could have answered")
          .noneMatch(level ->
              query.kept().from(level) <= query.start(level)
                  && query.width().start(level, query.start()) == query.start()
                  && query.width().start(level, query.end()) == query.end());
    } else {
      WindowLevel level = resolved.interval().level();
      assertThat(resolved.interval().startMillis()).isEqualTo(query.start(level));
      assertThat(resolved.interval().endMillis()).isEqualTo(query.end());
      assertThat(query.kept().keeps(resolved.interval())).isTrue();
      boolean isAligned =
          query.end() == query.at() && query.start() == query.at() - query.length().toMillis();
      assertThat(resolved.isExact()).isEqualTo(isAligned || !query.isShort(level));
      assertThat(resolved.isWider()).isNotEqualTo(resolved.isExact());
    }
  }

  @Property
  void alignAroundSelectsTheSmallestEnclosingInterval(@ForAll("questions") SpanQuery query) {
    Resolved resolved = query.around(Moment.at(query.at()));

    List<Interval> around =
        LEVELS.stream()
            .map(level ->
                new Interval(
                    level,
                    query.width(),
                    query.start(level),
                    query.width().endAtOrAfter(level, query.end())))
            .filter(query.kept()::keeps)
            .toList();
    Interval interval = resolved.interval();
    assertThat(around).contains(interval);
    assertThat(resolved.isFinal()).isEqualTo(interval.endMillis() + LATENESS <= query.now());
    assertThat(around)
        .allMatch(other ->
            other.startMillis() <= interval.startMillis()
                && other.endMillis() >= interval.endMillis());
    assertThat(resolved.isWider())
        .isEqualTo(
            interval.startMillis() < query.start()
                || interval.endMillis() > query.end()
                || !resolved.isExact());
  }

  @Property
  void spanEndingNowIsRoundedByLessThanOneBucket(@ForAll("questions") SpanQuery query) {
    for (Moment moment : List.of(Moment.CURRENT, Moment.SEALED)) {
      TimeSelection selection = TimeSelection.span(query.length(), moment);
      Resolved resolved = query.resolveOrNull(selection);
      if (resolved != null) {
        Interval interval = resolved.interval();
        long length = interval.endMillis() - interval.startMillis();
        assertThat(length).isGreaterThanOrEqualTo(query.length().toMillis());
        if (!query.isShort(interval.level())) {
          assertThat(length - query.length().toMillis()).isLessThan(query.width().millis());
          assertThat(resolved.isWider()).isFalse();
        } else if (moment.equals(Moment.CURRENT)) {
          assertThat(interval.startMillis())
              .isEqualTo(
                  query.width().start(interval.level(), query.now() - query.length().toMillis()));
        }
      }
    }
    Resolved around = query.around(Moment.CURRENT);
    assertThat(around.interval().startMillis())
        .isLessThanOrEqualTo(query.now() - query.length().toMillis() + query.width().millis());
    assertThat(around.interval().endMillis()).isGreaterThanOrEqualTo(query.now());
  }

  @Property
  void suggestedSpansAreResolvable(@ForAll("questions") SpanQuery query) {
    for (Moment moment : List.of(Moment.at(query.at()), Moment.CURRENT, Moment.SEALED)) {
      String message = query.errorMessage(TimeSelection.span(query.length(), moment));
      Matcher suggestion = Pattern.compile("last=(\\d+)([dh]) at=([^ ,)]+)").matcher(message);
      while (suggestion.find()) {
        long count = Long.parseLong(suggestion.group(1));
        Duration length =
            suggestion.group(2).equals("d") ? Duration.ofDays(count) : Duration.ofHours(count);
        Moment at =
            suggestion.group(3).equals("current")
                ? Moment.CURRENT
                : Moment.at(millis(suggestion.group(3)));
        assertThat(query.resolveOrNull(TimeSelection.span(length, at))).as(message).isNotNull();
      }
    }
  }

  /** A span with an explicit end, and the metric's base resolution and retention. */
  private record SpanQuery(
      Duration length, long at, long now, BucketWidth width, KeptBuckets kept) {

    /** The span's end at base resolution. */
    long end() {
      return width.endAtOrAfter(WindowLevel.MINUTE, at);
    }

    long start() {
      return width.start(WindowLevel.MINUTE, end() - length.toMillis());
    }

    /** The start in the buckets of a level. A short span covers its length before {@code at}. */
    long start(WindowLevel level) {
      return width.start(
          level, isShort(level) ? Math.min(start(), at - length.toMillis()) : start());
    }

    boolean isShort(WindowLevel level) {
      Duration bucket =
          switch (level) {
            case MINUTE -> Duration.ofMillis(width.millis());
            case HOUR -> Duration.ofHours(1);
            case DAY -> Duration.ofDays(1);
            case MONTH, ALL -> Duration.ofDays(31);
          };
      return length.dividedBy(bucket) < 10;
    }

    /** Months never expire, so every span has enclosing buckets. */
    Resolved around(Moment moment) {
      return TimeSelection.span(length, moment).around().resolve(now, LATENESS, width, kept);
    }

    @Nullable Resolved resolveOrNull(TimeSelection selection) {
      try {
        return selection.resolve(now, LATENESS, width, kept);
      } catch (NotKeptException expired) {
        return null;
      }
    }

    String errorMessage(TimeSelection selection) {
      try {
        selection.resolve(now, LATENESS, width, kept);
        return "";
      } catch (NotKeptException expired) {
        return String.valueOf(expired.getMessage());
      }
    }
  }

  /**
   * Retention is about as long as the spans; otherwise all or none would be retained. Many spans
   * are aligned to hours or days; otherwise coarser buckets would never fit.
   */
  @Provide
  Arbitrary<SpanQuery> questions() {
    Arbitrary<Long> retention =
        Arbitraries.longs().between(MINUTE, Duration.ofDays(401).toMillis());
    Arbitrary<KeptBuckets> kept =
        Combinators.combine(retention, retention, retention)
            .as((minutes, hours, days) ->
                keptFrom(WindowLevel.MINUTE, NOW - minutes)
                    .and(keptFrom(WindowLevel.HOUR, NOW - hours))
                    .and(keptFrom(WindowLevel.DAY, NOW - days)));
    Arbitrary<BucketWidth> widths =
        Arbitraries.of(1L, 1_000L, 10_000L, MINUTE, 15 * MINUTE, 60 * MINUTE).map(BucketWidth::new);
    Arbitrary<Long> units = Arbitraries.of(1L, 60 * MINUTE, 24 * 60 * MINUTE);
    return Combinators.combine(
            Arbitraries.longs().between(60 * MINUTE, Duration.ofDays(399).toMillis()),
            Arbitraries.longs().between(60 * MINUTE, Duration.ofDays(400).toMillis()),
            units,
            widths,
            kept)
        .as((length, ago, unit, width, all) ->
            new SpanQuery(
                Duration.ofMillis((length + unit - 1) / unit * unit),
                (NOW - ago) / unit * unit,
                NOW,
                width,
                all));
  }

  private static KeptBuckets keptFrom(WindowLevel level, long millis) {
    return KeptBuckets.EVERYTHING.butOf(level, level.endAtOrAfter(millis));
  }

  private static Resolved resolve(TimeSelection selection, KeptBuckets kept) {
    return selection.resolve(NOW, LATENESS, BucketWidth.MINUTE, kept);
  }

  private static Comparison compare(TimeSelection selection, KeptBuckets kept) {
    return selection.compare(NOW, LATENESS, BucketWidth.MINUTE, kept);
  }

  private static TimeSelection last(String length, String end) {
    return TimeSelection.span(Duration.parse(length), Moment.at(millis(end)));
  }

  private static Interval interval(WindowLevel level, String start, String end) {
    return new Interval(level, millis(start), millis(end));
  }

  private static long millis(String time) {
    return Instant.parse(time).toEpochMilli();
  }
}
