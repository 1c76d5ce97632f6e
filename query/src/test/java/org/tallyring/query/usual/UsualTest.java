package org.tallyring.query.usual;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.time.ZoneId;
import java.util.Arrays;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.SiteTraffic;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Calendar;
import org.tallyring.topology.window.WindowLevel;

/** Checks the model against generated traffic, not against its formula. */
class UsualTest {

  private static final long HOUR = 3_600_000;
  private static final int WEEK = 168;
  private static final long START = Instant.parse("2025-02-16T23:00:00Z").toEpochMilli();
  private static final ZoneId ZONE = ZoneId.of("Europe/Berlin");

  /** The clock changes at the end of the sixth week. */
  private static final BucketWidth WIDTH =
      BucketWidth.MINUTE.in(
          Calendar.of(
              ZONE.getId(),
              new long[] {Instant.parse("2025-03-30T01:00:00Z").toEpochMilli()},
              new long[] {HOUR, 2 * HOUR}));

  private static long[] counts(double perHour, double noise, double weeklyGrowth) {
    SiteTraffic site = new SiteTraffic(ZONE, noise, new Random(Seed.get()));
    return IntStream.range(0, 14 * WEEK)
        .mapToLong(hour ->
            site.count(perHour * Math.pow(weeklyGrowth, (double) hour / WEEK), START + hour * HOUR))
        .toArray();
  }

  private static Usual usual(long[] counts, int hour) {
    return new UsualHistory(WIDTH.window(WindowLevel.HOUR, START + hour * HOUR), 4, START)
        .usual(earlier -> counts[(int) ((earlier.startMillis() - START) / HOUR)], 1);
  }

  /** The share of hours that are unusual if their count alone is multiplied. */
  private static double flagged(long[] counts, int fromWeek, double factor) {
    return IntStream.range(fromWeek * WEEK, counts.length)
        .map(hour -> Math.abs(usual(counts, hour).score(factor * counts[hour])) > 3 ? 1 : 0)
        .average()
        .orElseThrow();
  }

  @ParameterizedTest
  @ValueSource(ints = {10, 100, 10_000, 1_000_000})
  void steadyTrafficIsRarelyUnusual(int perHour) {
    for (double noise : new double[] {0, 0.1, 0.3}) {
      assertThat(flagged(counts(perHour, noise, 1), 2, 1)).as("noise %s", noise).isLessThan(0.01);
    }
  }

  @ParameterizedTest
  @ValueSource(doubles = {0.9, 1, 1.1, 1.2})
  void growthNeitherAlarmsNorHidesADoublingOrHalving(double weeklyGrowth) {
    long[] counts = counts(100_000, 0.08, weeklyGrowth);
    assertThat(flagged(counts, 2, 1)).isLessThan(0.01);
    assertThat(flagged(counts, 5, 2)).isGreaterThan(0.95);
    assertThat(flagged(counts, 5, 0.5)).isGreaterThan(0.95);
  }

  @Test
  void anEarlierOutageOrSpikeDoesNotHideTheNext() {
    long[] counts = counts(10_000, 0.05, 1);
    Arrays.fill(counts, 8 * WEEK, 9 * WEEK, 0);
    assertThat(usual(counts, 10 * WEEK + 12).score(0)).isLessThan(-10);
    assertThat(Usual.of(new double[] {1_000, 1_020, 50_000, 990}, 0.05, 1).score(2_000))
        .isGreaterThan(5);
  }

  @ParameterizedTest
  @ValueSource(doubles = {0, 0.2, 4})
  void aLongIncidentStaysUnusualAndDoesNotHideTheNext(double factor) {
    long[] counts = counts(10_000, 0.05, 1);
    IntStream.range(8 * WEEK, 10 * WEEK - 24).forEach(i -> counts[i] = (long) (factor * counts[i]));
    assertThat(IntStream.range(8 * WEEK, 10 * WEEK - 24))
        .allMatch(hour -> Math.abs(usual(counts, hour).score((double) counts[hour])) > 3);
    assertThat(flagged(counts, 11, 1)).isLessThan(0.01);
    assertThat(flagged(counts, 11, 0.5)).isGreaterThan(0.95);
  }

  @Test
  void aFewPercentAreNeverUnusual() {
    long[] counts = new long[6 * WEEK];
    Arrays.fill(counts, 1_000_000);
    assertThat(usual(counts, 5 * WEEK).score(1_050_000)).isLessThan(3);
  }

  @ParameterizedTest
  @ValueSource(doubles = {0, 1, 17, 1_234, 5e9})
  void theBandHasExactlyTheCountsThatAreNotUnusual(double count) {
    Usual usual = Usual.of(new double[] {count, count}, 0.1, 1);
    assertThat(usual.score((double) usual.high())).isLessThan(3);
    assertThat(usual.score(usual.high() + 1.0)).isGreaterThanOrEqualTo(3);
    assertThat(usual.score((double) usual.low())).isGreaterThan(-3);
    assertThat(usual.low() == 0 || usual.score(usual.low() - 1.0) <= -3).isTrue();
  }

  @ParameterizedTest
  @ValueSource(doubles = {0.2, 1, 3, 10})
  void theRevenueOfFewOrdersIsRarelyUnusual(double ordersPerHour) {
    assertThat(
            flagged(
                Arrays.stream(counts(ordersPerHour, 0, 1)).map(orders -> 50 * orders).toArray(),
                4,
                1))
        .isLessThan(0.02);
  }

  @Test
  void aNewKeyIsUnusualOnlyOnItsFirstDay() {
    long[] counts = new long[11 * WEEK];
    Arrays.fill(counts, 6 * WEEK, counts.length, 1_000);
    assertThat(
            IntStream.range(2 * WEEK, counts.length)
                .filter(hour -> usual(counts, hour).score((double) counts[hour]) > 5))
        .isNotEmpty()
        .allMatch(hour -> hour < 6 * WEEK + 24);
  }
}
