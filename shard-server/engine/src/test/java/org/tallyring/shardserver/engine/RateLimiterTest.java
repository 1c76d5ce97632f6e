package org.tallyring.shardserver.engine;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.proto.recording.QuotaResults.NEVER;

import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.recording.QuotaResults;
import org.tallyring.proto.time.DurationText;
import org.tallyring.proto.v1.FixedWindow;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.Quota;
import org.tallyring.proto.v1.RowCount;
import org.tallyring.proto.v1.RowResults;
import org.tallyring.proto.v1.SlidingWindow;
import org.tallyring.proto.v1.Window;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.testkit.Seed;

/** Quota decisions against a plain list of hits. An older journal must replay as it did. */
class RateLimiterTest {
  private static final long SECOND = 1_000;
  private static final long MINUTE = 60 * SECOND;
  private static final long DAY = 1_440 * MINUTE;
  private static final String KEY = "acme";

  private record Hit(long time, long delta, long monthEnd) {
    Hit(long time, long delta) {
      this(
          time,
          delta,
          Instant.ofEpochMilli(time)
                  .atZone(ZoneOffset.UTC)
                  .toLocalDate()
                  .withDayOfMonth(1)
                  .plusMonths(1)
                  .toEpochDay()
              * DAY);
    }
  }

  private final Random random = new Random(Seed.get());
  private final NamespaceDefinition.Builder definition =
      NamespaceDefinition.newBuilder().setKeyTtlMillis(DAY);
  private final MetricDefinition.Builder calls = definition.addMetricsBuilder().setName("calls");
  private final List<Hit> hits = new ArrayList<>();
  private ModelCluster cluster = new ModelCluster(1, StorageFormat.LATEST, Seed.get());
  private long now = Batches.NOON;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theGuidesSetupDecidesLikeAListOfHits(boolean labelled) {
    calls.addAllLabels(labelled ? List.of("route") : List.of());
    define("horizon");
    List<Quota> limits =
        List.of(last(10, SECOND), last(100, MINUTE), per(900, Window.WINDOW_MONTH));
    // The month ends during the run.
    now += DAY / 2 - 20 * MINUTE;
    int pace = 1;
    for (int call = 0; call < 3_000; call++) {
      pace = call % 50 == 0 ? 10 << random.nextInt(11) : pace;
      now += random.nextInt(pace);
      if (random.nextInt(40) == 0) {
        long ahead = now + random.nextInt(random.nextBoolean() ? 2_000 : 90_000);
        recordAt(ahead, 3);
        hits.add(new Hit(ahead, 3));
      }
      long delta = random.nextInt(5) == 0 ? random.nextInt(12) : 1;
      long wait = waitFor(delta, limits);
      if (wait == 0) {
        hits.add(new Hit(now, delta));
      }

      RowCount result = acquire(delta, Quota.newBuilder().addAllLimits(limits).build());

      assertThat(result.getRetryAfterMillis()).isEqualTo(wait);
      assertThat(result.getLimitsList().stream().map(RowCount::getCount))
          .isEqualTo(limits.stream().map(limit -> used(limit, now)).toList());
      if (wait == 0) {
        assertThat(result.getRemaining())
            .isEqualTo(
                Collections.min(
                    result.getLimitsList().stream().map(RowCount::getRemaining).toList()));
      } else {
        assertThat(waitFor(delta, List.of(limits.get(result.getTightest())))).isEqualTo(wait);
      }
      if (call % 700 == 699) {
        cluster = cluster.restored(1 << random.nextInt(2), definition, now);
      } else if (call % 20 == 0) {
        cluster.owner(cluster.rangeOf(KEY)).step();
      }
    }
    cluster.assertOwnersEqualReplicas();
  }

  @ParameterizedTest
  @CsvSource({"horizon, 0", "1m, 120"})
  void onlyBucketsDenyASteadyCallerUnderTheLimit(String setup, long denied) {
    define(setup);
    long rejections = 0;
    for (int call = 0; call < 320; call++, now += 750) {
      rejections += passes(1, last(100, MINUTE)) ? 0 : 1;
    }
    assertThat(rejections).isEqualTo(denied);
  }

  @ParameterizedTest
  @ValueSource(strings = {"horizon", "sliding"})
  void aRefundCancelsTheLatestCharges(String setup) {
    define(setup);
    Quota limit = last(600, MINUTE);
    for (int call = 0; call < 5_000; call++) {
      now += 1 + random.nextInt(50);
      long delta = 1L + random.nextInt(9);
      // Phases of mostly refunds reach back over whole blocks of hits.
      if (random.nextInt(10) < (call / 700 % 2 == 0 ? 3 : 6)) {
        record(KEY, -delta);
        while (delta > 0 && !hits.isEmpty()) {
          Hit latest = hits.remove(hits.size() - 1);
          delta -= latest.delta;
          if (delta < 0) {
            hits.add(new Hit(latest.time, -delta));
          }
        }
        continue;
      }
      long wait = waitFor(delta, List.of(limit));
      if (wait == 0) {
        hits.add(new Hit(now, delta));
      }
      assertThat(acquire(delta, limit))
          .extracting(RowCount::getRetryAfterMillis, RowCount::getCount)
          .containsExactly(wait, used(limit, now));
    }
  }

  @ParameterizedTest
  @CsvSource({"sliding, 5", "horizon, 5", "1s, 5", "sliding, 4", "1s, 4"})
  void aRefundDoesNotOutliveItsCharge(String setup, int format) {
    cluster = new ModelCluster(1, format, 0);
    define(setup);
    Quota limit = last(100, 10 * SECOND);
    now = (now / MINUTE + 2) * MINUTE - SECOND;
    assertThat(passes(100, limit)).isTrue();
    now += 6 * SECOND;
    record(KEY, -90);
    now += 6 * SECOND;
    assertThat(passes(190, limit)).isEqualTo(format == 4);
    assertThat(passes(100, limit)).isEqualTo(format == 5);
    assertThat(passes(1, limit)).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"1m, WINDOW_MONTH", "1m, WINDOW_WEEK", "1s, WINDOW_MINUTE", "sliding, WINDOW_MINUTE"})
  void aNegativeCountIsACreditInACalendarWindow(String setup, Window window) {
    define(setup);
    record(KEY, -50);
    now += SECOND;

    assertThat(acquire(120, per(100, window)))
        .extracting(RowCount::getCount, RowCount::getRemaining)
        .containsExactly(70L, 30L);
    assertThat(passes(31, per(100, window))).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    "1m, 1s",
    "1s, 1m",
    "20s, 30s",
    "1m, horizon",
    "horizon, 1s",
    "1m, sliding",
    "horizon, sliding",
    "sliding, horizon",
    "sliding, 1m"
  })
  void aFullQuotaStaysFullUntilItsRetryTimeAfterASwap(String from, String to) {
    Quota limit = last(20, MINUTE);
    now += 7_500;
    define(from);
    assertThat(passes(20, limit)).isTrue();
    define(to);
    assertThat(passes(1, per(20, Window.WINDOW_MINUTE))).isFalse();
    long wait = acquire(1, limit).getRetryAfterMillis();
    assertThat(wait).isBetween(MINUTE, 2 * MINUTE);
    now += wait - 1;
    assertThat(passes(1, limit)).isFalse();
    now++;
    assertThat(passes(20, limit)).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"6, 1, 0", "6, 5, 0", "5, 1, 100"})
  void eventsAheadOfTheClockDoNotReviveExpiredHits(int format, int bucketMinutes, long usage) {
    cluster = new ModelCluster(1, format, Seed.get());
    calls.getFixedWindowBuilder().setHorizonMillis(MINUTE).setBucketMillis(bucketMinutes * MINUTE);
    cluster.applyEverywhere(Rows.defined(definition.setRevision(1)), now);
    now = (now / DAY + 1) * DAY;
    assertThat(passes(100, last(100, MINUTE))).isTrue();

    // The span starts in the last millisecond of the hit's bucket.
    now += bucketMinutes * MINUTE + MINUTE - 2;
    for (int i = 0; i < 20; i++) {
      cluster.record(
          0, Batches.batch().acceptedAt(now).row("calls", "other", 1, now + 5 * MINUTE).accepted());
      cluster.owner(0).step();
    }

    assertThat(acquire(0, last(100, MINUTE)).getCount()).isEqualTo(usage);
    cluster.assertOwnersEqualReplicas();
    cluster = cluster.restored(2, definition, now);
    assertThat(acquire(0, last(100, MINUTE)).getCount()).isEqualTo(usage);
  }

  @ParameterizedTest
  @CsvSource({"horizon, 10, 0", "horizon, 9, 7", "sliding, 10, 0", "sliding, 9, 0"})
  void aSpanExcludesAnEventUntilItsTime(String setup, int format, long usage) {
    cluster = new ModelCluster(1, format, 0);
    define(setup);
    now = (now / MINUTE + 1) * MINUTE + 10 * SECOND;
    recordAt(now + 30 * SECOND, 7);

    assertThat(acquire(0, last(100, SECOND)).getCount()).isEqualTo(usage);
    now += 30 * SECOND;
    assertThat(acquire(0, last(100, SECOND)).getCount()).isEqualTo(7);
    now += SECOND;
    assertThat(acquire(0, last(100, SECOND)).getCount()).isZero();
  }

  @ParameterizedTest
  @CsvSource({"10, 0, 0", "10, 20, 31", "9, 0, 31"})
  void aPeriodThatIsSentEarlyPassesWhenItBegins(int format, long usedAhead, int moreDays) {
    cluster = new ModelCluster(1, format, 0);
    define("1m");
    LocalDate start = LocalDate.ofEpochDay(now / DAY + 1);
    Quota next =
        Quota.newBuilder()
            .setMaximum(20)
            .setStartDate(start.toString())
            .setEndDate(start.plusDays(31).toString())
            .build();
    now = start.toEpochDay() * DAY - 3 * MINUTE;
    record(KEY, 20);
    if (usedAhead > 0) {
      recordAt(now + 4 * MINUTE, usedAhead);
    }

    assertThat(acquire(1, next).getRetryAfterMillis()).isEqualTo(3 * MINUTE + moreDays * DAY);
    now += 3 * MINUTE;
    assertThat(passes(1, next)).isEqualTo(usedAhead == 0);
  }

  @Test
  void aSwapLiftsAQuotaInFormat4() {
    cluster = new ModelCluster(1, 4, 0);
    for (String setup : List.of("1m", "1s", "sliding")) {
      define(setup);
      now += SECOND;
      assertThat(passes(20, last(20, MINUTE))).isTrue();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "5, WINDOW_MINUTE, 2",
    "5, WINDOW_MONTH, 32",
    "5, WINDOW_ALL, 99",
    "4, WINDOW_ALL, 2"
  })
  void aKeyOutlivesTheWindowOfARejectedCall(int format, Window window, int lifetimeDays) {
    cluster = new ModelCluster(1, format, 0);
    now += DAY;
    define("1m");
    assertThat(passes(1, per(0, window))).isFalse();
    assertThat(cluster.holds(KEY)).isFalse();
    record(KEY, 1);
    assertThat(passes(1, per(1, window))).isFalse();
    cluster = cluster.restored(1, definition, now);
    int days = 0;
    for (; days < 99 && cluster.holds(KEY); days++) {
      now += DAY;
      record("other", 1);
    }
    assertThat(days).isEqualTo(lifetimeDays);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void neitherTheTtlNorARestoreRefillsAQuotaBetweenDates(int ranges) {
    define("1m");
    LocalDate today = LocalDate.ofEpochDay(now / DAY);
    LocalDate end = today.plusDays(45);
    Quota quota =
        Quota.newBuilder()
            .setMaximum(3)
            .setStartDate(today.minusDays(10).toString())
            .setEndDate(end.toString())
            .build();
    assertThat(passes(3, quota)).isTrue();
    cluster = cluster.restored(ranges, definition, now);

    // Only other keys are active until the last day.
    while (now / DAY < end.toEpochDay() - 1) {
      passADay(ranges);
    }

    RowCount lastDay = acquire(1, quota);
    assertThat(lastDay.getCount()).isEqualTo(3);
    assertThat(now + lastDay.getRetryAfterMillis()).isEqualTo(end.toEpochDay() * DAY);
    passADay(ranges);
    passADay(ranges);
    assertThat(cluster.holds(KEY)).isFalse();
    cluster.assertOwnersEqualReplicas();
  }

  private void passADay(int ranges) {
    now += DAY;
    for (int range = 0; range < ranges; range++) {
      cluster.record(
          range, Batches.batch().acceptedAt(now).row("calls", "other", 1, now).accepted());
      cluster.owner(range).step();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void onlyThePlainRowsOfABatchHaveItsAge(boolean format5) {
    define("1m");
    Quota limit = per(100, Window.WINDOW_MINUTE);
    Batches rows =
        Batches.batch()
            .acceptedAt(now)
            .row("calls", KEY, 1, 0)
            .quota(limit)
            .row("calls", KEY, 10, 0);
    AcceptedBatch batch = Batches.changed(rows.accepted(), plain -> plain.addQuotaIndexes(0));
    cluster.record(0, batch.toBuilder().setAgeMillis(5_000).setAgesPlainRows(format5).build());

    assertThat(acquire(0, limit).getCount()).isEqualTo(format5 ? 1 : 11);
    assertThat(acquire(0, per(100, Window.WINDOW_DAY)).getCount()).isEqualTo(11);
  }

  private static long expiry(Hit hit, Quota limit) {
    return limit.getLastMillis() > 0 ? hit.time + limit.getLastMillis() : hit.monthEnd;
  }

  private long used(Quota limit, long time) {
    long sum = 0;
    long monthEnd = new Hit(now, 0).monthEnd;
    for (Hit hit : hits) {
      boolean begun = limit.getLastMillis() > 0 ? hit.time <= now : hit.monthEnd <= monthEnd;
      sum += begun && expiry(hit, limit) > time ? hit.delta : 0;
    }
    return sum;
  }

  private long waitFor(long delta, List<Quota> limits) {
    long longest = 0;
    for (Quota limit : limits) {
      if (delta > limit.getMaximum()) {
        return NEVER;
      }
      long passesAt =
          LongStream.concat(LongStream.of(now), hits.stream().mapToLong(hit -> expiry(hit, limit)))
              .filter(time -> time >= now)
              .sorted()
              .filter(time -> used(limit, time) + delta <= limit.getMaximum())
              .findFirst()
              .orElseThrow();
      longest = Math.max(longest, passesAt - now);
    }
    return longest;
  }

  private void define(String setup) {
    switch (setup) {
      case "horizon" -> calls.setFixedWindow(FixedWindow.newBuilder().setHorizonMillis(MINUTE));
      case "sliding" -> calls.setSlidingWindow(SlidingWindow.newBuilder().setHorizonMillis(MINUTE));
      default ->
          calls.setFixedWindow(
              FixedWindow.newBuilder().setBucketMillis(DurationText.parse(setup).toMillis()));
    }
    cluster.applyEverywhere(
        Rows.defined(definition.setRevision(definition.getRevision() + 1)), now);
  }

  private void record(String key, long delta) {
    cluster.record(0, Batches.batch().acceptedAt(now).row("calls", key, delta, now).accepted());
  }

  private void recordAt(long time, long delta) {
    cluster.record(
        cluster.rangeOf(KEY),
        Batches.batch().acceptedAt(now).row("calls", KEY, delta, time).accepted());
  }

  private RowResults decide(long delta, Quota quota) {
    cluster.record(
        cluster.rangeOf(KEY),
        Batches.batch().acceptedAt(now).row("calls", KEY, delta, 0).quota(quota).accepted());
    return requireNonNull(cluster.engineOf(KEY).results(0));
  }

  private boolean passes(long delta, Quota quota) {
    return decide(delta, quota).getRejectedRowsCount() == 0;
  }

  private RowCount acquire(long delta, Quota quota) {
    RowResults results = decide(delta, quota);
    RowCount count = QuotaResults.count(quota, results, 0).build();
    assertThat(results.getRejectedRowsCount() > 0).isEqualTo(count.getRetryAfterMillis() != 0);
    return count;
  }

  private static Quota last(long maximum, long millis) {
    return Quota.newBuilder().setMaximum(maximum).setLastMillis(millis).build();
  }

  private static Quota per(long maximum, Window window) {
    return Quota.newBuilder().setMaximum(maximum).setPer(window).build();
  }
}
