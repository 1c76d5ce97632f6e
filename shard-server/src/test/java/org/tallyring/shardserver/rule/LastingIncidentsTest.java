package org.tallyring.shardserver.rule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.tallyring.shardserver.engine.Batches.NOON;

import com.google.protobuf.ByteString;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.LongToDoubleFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.event.EventText;
import org.tallyring.proto.event.Rules;
import org.tallyring.proto.internal.v1.Incident;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.v1.OpenIncident;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.proto.v1.Window;
import org.tallyring.shardserver.engine.Batches;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.history.HistoryFiles;
import org.tallyring.testkit.SiteTraffic;

/** Incidents that last for days, under rules that compare with the usual count. */
class LastingIncidentsTest extends CheckedRanges {

  private static final long MIDNIGHT = NOON + 12 * HOUR;

  /** The seed is fixed, because a statistical rule has false alarms. */
  private final SiteTraffic site = new SiteTraffic(ZoneOffset.UTC, 0.05, new Random(1));

  LastingIncidentsTest() {
    now = MIDNIGHT;
  }

  private static ThresholdRule.Builder hourly() {
    return rule().setWindow(Window.WINDOW_HOUR);
  }

  private static ThresholdRule.Builder daily() {
    return rule().setWindow(Window.WINDOW_DAY);
  }

  private void load(long fromMillis, long untilMillis, double perHour, String... keys) {
    for (long hour = fromMillis; hour < untilMillis; hour += HOUR) {
      for (String key : keys) {
        hit(key, site.count(perHour, hour), hour);
      }
    }
  }

  /** Lets days pass, and checks each window when it is final. */
  private void live(int days, LongToDoubleFunction perHour, String... keys) {
    boolean byDay = namespace.getRules(0).getWindow() == Window.WINDOW_DAY;
    for (long hour = now / HOUR * HOUR, end = hour + days * DAY; hour < end; hour += HOUR) {
      load(hour, hour + HOUR, perHour.applyAsDouble(hour), keys);
      now = hour + HOUR + 6 * MINUTE;
      if (!byDay || now % DAY < HOUR) {
        check();
        now += 6 * MINUTE;
        check();
      }
    }
  }

  private List<String> kinds() {
    return events().stream()
        .map(event -> EventText.name(event.getKind()).substring("threshold_".length()))
        .toList();
  }

  private List<OpenIncident> open() {
    return Stream.of(ranges)
        .flatMap(
            range -> OpenIncidents.of(namespace, range.reads().rules()).getIncidentsList().stream())
        .toList();
  }

  static List<ThresholdRule.Builder> rules() {
    return List.of(
        daily().setTotal(true).setBelowUsual(4),
        daily().setBelowPercent(50),
        hourly().setTotal(true).setBelowUsual(4),
        hourly().setTotal(true).setAboveUsual(5),
        hourly().setAboveUsual(5).setLimit(100).setRecovery(true),
        daily().setAbovePercent(200).setRecovery(true));
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("rules")
  void aLevelThatLastsFiresOnceAndBecomesTheUsual(ThresholdRule.Builder rule) {
    double factor = Rules.isDrop(rule) ? 0.2 : 4;
    load(now - 38 * DAY, now, 1_000, "a");
    define(rule);
    live(7, hour -> 1_000 * factor, "a");
    restartAfter(0);
    live(7, hour -> 1_000 * factor, "a");
    assertThat(kinds()).containsExactly("exceeded");
    assertThat(open())
        .extracting(OpenIncident::getStartMillis, OpenIncident::getCount)
        .containsExactly(tuple(MIDNIGHT, events().get(0).getThresholdExceeded().getCount()));

    live(3, hour -> 1_000 * factor, "a");
    assertThat(kinds()).containsExactly("exceeded", "new_level");
    assertThat(open()).isEmpty();

    restartAfter(0);
    live(1, hour -> 1_000 * factor * factor, "a");
    assertThat(kinds()).containsExactly("exceeded", "new_level", "exceeded");
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("rules")
  void aLongIncidentRecoversAndDoesNotHideTheNext(ThresholdRule.Builder rule) {
    double factor = Rules.isDrop(rule) ? 0.2 : 4;
    load(now - 38 * DAY, now, 1_000, "a");
    define(rule);
    live(10, hour -> 1_000 * factor, "a");
    live(5, hour -> 1_000, "a");
    assertThat(kinds()).containsExactly("exceeded", "recovered");
    live(1, hour -> 1_000 * factor, "a");
    assertThat(kinds()).containsExactly("exceeded", "recovered", "exceeded");
  }

  @Test
  void aNightWithoutTrafficIsNoRecovery() {
    for (long day = now - 35 * DAY; day < now; day += DAY) {
      load(day + 9 * HOUR, day + 18 * HOUR, 100, "a");
    }
    define(hourly().setTotal(true).setAbovePercent(300));
    live(3, hour -> hour % DAY >= 9 * HOUR && hour % DAY < 18 * HOUR ? 500 : 0, "a");
    assertThat(kinds()).containsExactly("exceeded");
  }

  @Test
  void aSlowDeclineInNoisyTrafficFires() {
    Random random = new Random(1);
    for (long day = now - 60 * DAY; day < now; day += DAY) {
      hit("a", Math.round(10_000 * Math.exp(0.2 * random.nextGaussian())), day);
    }
    define(daily().setTotal(true).setBelowUsual(4));
    // No single day is that unusual.
    live(6, hour -> 180 / site.cycle(hour), "a");
    assertThat(kinds()).containsExactly("exceeded");
  }

  @ParameterizedTest
  @ValueSource(ints = {26, 7, 3})
  void aTestEventBeforeALaunchFiresNothing(int daysBefore) {
    String[] pages = IntStream.range(7, 12).mapToObj(i -> "/" + i).toArray(String[]::new);
    define(hourly().setAboveUsual(5).setLimit(100));
    now -= daysBefore * DAY;
    hit("test", 100, now);
    run(MINUTE, 0);
    now = MIDNIGHT;
    live(16, hour -> 1_000, pages);
    assertThat(alerts()).isEmpty();

    hit("/7", 50_000, now);
    assertThat(kinds()).containsExactly("exceeded");
  }

  @ParameterizedTest
  @CsvSource({"bb, 6", "c, 6", "c, 1"})
  void aNewKeyFiresOnceAlsoInAnImport(String key, int days) {
    define(hourly().setAboveUsual(5).setLimit(100));
    load(now - 35 * DAY, now, 200, "a");
    load(now - days * DAY, now, 1_000, key);
    run(10 * MINUTE, 0);
    assertThat(kinds()).containsExactly("exceeded");
    assertThat(open()).hasSize(1);

    live(2, hour -> 200, "a");
    assertThat(open()).isEmpty();
  }

  @Test
  void twoSpikesInAnImportAreTwoIncidents() {
    define(hourly().setAboveUsual(5).setRecovery(true));
    load(now - 35 * DAY, now - 2 * DAY, 1_000, "a");
    load(now - 2 * DAY, now - 45 * HOUR, 9_000, "a");
    load(now - 45 * HOUR, now - 30 * HOUR, 1_000, "a");
    load(now - 30 * HOUR, now - 27 * HOUR, 9_000, "a");
    assertThat(kinds()).containsExactly("exceeded", "recovered", "exceeded");
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 9_000})
  void theFirstIncrementAfterAWeekOffEndsNoIncident(long delta) {
    load(now - 38 * DAY, now, 1_000, "a");
    define(hourly().setAboveUsual(5).setLimit(100).setRecovery(true));
    live(1, hour -> 9_000, "a");

    restartAfter(7 * DAY);
    hit("a", delta, now);

    assertThat(alerts()).hasSize(1);
    assertThat(open()).hasSize(1);
    live(3, hour -> 1_000, "a");
    assertThat(kinds()).containsExactly("exceeded", "recovered");
    assertThat(events().get(1).getThresholdExceeded().getCount()).isPositive();
  }

  @Test
  void aJournalOfFormat7ReplaysWithItsRecoveryAfterAWeekOff() {
    Arrays.setAll(ranges, id -> new RangeEngine(id, HistoryFiles.NONE, 7));
    load(now - 38 * DAY, now, 1_000, "a");
    define(hourly().setAboveUsual(5).setLimit(100).setRecovery(true));
    live(1, hour -> 9_000, "a");

    now += 7 * DAY;
    hit("a", 1, now);

    assertThat(kinds()).containsExactly("exceeded", "recovered");
  }

  /** Open from 9:30 to 17:45, with a break from 12:30 to 13:30. */
  private static boolean isOpen(long millis) {
    long minute = millis % DAY / MINUTE;
    return (minute >= 570 && minute < 750) || (minute >= 810 && minute < 1_065);
  }

  private void sell(long untilMillis, int minutesPerSale, boolean checks) {
    for (; now < untilMillis; now += MINUTE) {
      if (isOpen(now) && minutesPerSale > 0 && now / MINUTE % minutesPerSale == 0) {
        hit("a", 1, now);
      }
      if (checks && now / MINUTE % 5 == 2) {
        check();
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"1, 25", "4, 70"})
  void aShopFiresWhenItsSalesStopButNotWhenItCloses(int minutesPerSale, int minutesToAlert) {
    now -= 22 * DAY;
    sell(MIDNIGHT, minutesPerSale, /* checks= */ false);
    define(rule().setTotal(true).setSpanMillis(15 * MINUTE).setBelowPercent(50));
    sell(MIDNIGHT + DAY + 11 * HOUR, minutesPerSale, /* checks= */ true);
    assertThat(alerts()).isEmpty();

    sell(now + minutesToAlert * MINUTE, 0, /* checks= */ true);
    assertThat(kinds()).containsExactly("exceeded");
    sell(MIDNIGHT + 2 * DAY, 0, /* checks= */ true);
    assertThat(kinds()).containsExactly("exceeded");
    sell(now + 16 * HOUR, minutesPerSale, /* checks= */ true);
    assertThat(kinds()).containsExactly("exceeded", "recovered");
  }

  /** Ten orders an hour, of about 44 each. */
  private void order(long untilMillis, double factor, Random random, boolean checks) {
    for (; now < untilMillis; now += MINUTE) {
      for (int i = 0; i < 5 && isOpen(now); i++) {
        if (random.nextDouble() < factor / 30) {
          hit("a", Math.round(Math.exp(3.6 + 0.6 * random.nextGaussian())), now);
        }
      }
      if (checks && now / MINUTE % 5 == 2) {
        check();
      }
    }
  }

  @Test
  void aGapBetweenOrdersIsNoStopOfTheirRevenue() {
    Random random = new Random(1);
    now -= 36 * DAY;
    order(MIDNIGHT, 1, random, /* checks= */ false);
    define(rule().setTotal(true).setSpanMillis(15 * MINUTE).setBelowPercent(20));

    order(MIDNIGHT + 2 * DAY + 14 * HOUR, 1, random, /* checks= */ true);
    assertThat(alerts()).isEmpty();

    order(now + 3 * HOUR, 0, random, /* checks= */ true);
    assertThat(kinds()).containsExactly("exceeded");
  }

  @Test
  void closingTimeIsNoRecoveryFromARise() {
    now -= 22 * DAY;
    sell(MIDNIGHT + 14 * HOUR, 1, /* checks= */ false);
    define(rule().setTotal(true).setSpanMillis(15 * MINUTE).setAbovePercent(300));

    while (now < MIDNIGHT + DAY + 12 * HOUR) {
      if (isOpen(now)) {
        hit("a", 4, now);
      }
      sell(now + MINUTE, 1, /* checks= */ true);
    }

    assertThat(kinds()).containsExactly("exceeded");
  }

  @Test
  void usualDaysAfterALongRiseAreNoDrop() {
    long day = now - 50 * DAY;
    for (int i = 0; i < 50; i++, day += DAY) {
      hit("a", i < 37 ? 24_000 + 300 * (i % 3) : 96_000, day);
    }
    define(daily().setTotal(true).setBelowPercent(50));

    // These days are slightly above the median, like the incident.
    live(8, hour -> 1_100 / site.cycle(hour), "a");

    assertThat(alerts()).isEmpty();
  }

  @Test
  void aSpanOfOneKeyFiresAboveAPercentage() {
    history("a");
    define(
        rule()
            .setKey(ByteString.copyFromUtf8("a"))
            .setSpanMillis(10 * MINUTE)
            .setAbovePercent(300));
    run(5 * MINUTE, 0, "a");
    // The history has this hour's counts in its first minute.
    run(20 * MINUTE, 0, "a", "a");
    assertThat(alerts()).isEmpty();
    run(20 * MINUTE, 0, "a", "a", "a", "a");
    run(30 * MINUTE, 0, "a");
    assertThat(kinds()).containsExactly("exceeded", "recovered");
  }

  @Test
  void incidentsOfFormat6ContinueInFormat7() {
    for (int id = 0; id < ranges.length; id++) {
      ranges[id] = new RangeEngine(id, HistoryFiles.NONE, 6);
    }
    define(hourly().setAboveUsual(5).setRecovery(true));
    history("a");
    for (int hour = 0; hour < 3; hour++) {
      hit("a", 2_000, now);
      run(HOUR, 0, "a");
    }
    int fired = 3;
    assertThat(kinds()).hasSize(fired).containsOnly("exceeded");
    assertThat(
            Stream.of(ranges)
                .map(range -> range.reads().rules().of(Batches.NAMESPACE, namespace.getRules(0)))
                .flatMap(state -> state.getIncidentsList().stream())
                .filter(incident -> incident.getStatus() != Incident.Status.STATUS_UNDECIDED))
        .hasSize(fired)
        .noneMatch(Incident::hasCourse)
        .noneMatch(Incident::hasCount);

    for (RangeEngine range : ranges) {
      apply(range, Batches.batch().entry().toBuilder().mergeFrom(switchTo7()));
    }
    hit("a", 2_000, now);
    run(130 * MINUTE, 0, "a");
    assertThat(kinds().subList(fired, kinds().size())).containsExactly("recovered");
  }

  private static JournalEntry switchTo7() {
    return JournalEntry.newBuilder().setStorageFormat(7).build();
  }
}
