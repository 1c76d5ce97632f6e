package org.tallyring.client.recording;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.tallyring.client.RecordFailure;
import org.tallyring.client.RecordResult;
import org.tallyring.client.TallyringException;
import org.tallyring.client.fake.FakeLedger;
import org.tallyring.client.fake.Fault;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;

/**
 * Checks under random faults that each increment counts exactly once, and in order per key.
 *
 * <p>Every awaited increment has a unique delta, so the ledgers show which were applied, how often
 * and in which order. Some have an event id, and some of those are recorded twice. A run is
 * determined by its seed; reproduce a failure with {@code -Dtally.seed=N}.
 */
final class ExactlyOnceTest {

  private static final int RUNS = 200;
  private static final int INCREMENTS = 400;

  /** The delta that marks fire-and-forget increments. */
  private static final long FIRE_AND_FORGET_DELTA = -1;

  private static final Duration MAX_DELAY = Duration.ofMillis(20);
  private static final Fault[] FAULTS = Fault.values();

  @Test
  void everyIncrementCountsOnceAndInOrderUnderFaults() {
    runAll(false);
  }

  @Test
  @Tag(Tier.EXTENDED)
  void sessionExpiryCausesNoDoubleCountOrSilentLoss() {
    runAll(true);
  }

  @Test
  @Tag(Tier.EXTENDED)
  void aRestoreCausesNoDoubleCountOrSilentLoss() {
    for (long seed = Seed.get(); seed < Seed.get() + RUNS; seed++) {
      new Run(seed, true, true).check();
    }
  }

  @Test
  void everyIncrementCountsOnceAndInOrderWhileLinksFail() {
    for (long seed = Seed.get(); seed < Seed.get() + RUNS / 4; seed++) {
      new Run(seed, false, false).withFailingLinks().check();
    }
  }

  private static void runAll(boolean expireSessions) {
    long first = Seed.get();
    for (long seed = first; seed < first + RUNS; seed++) {
      new Run(seed, expireSessions, false).check();
    }
  }

  /** One randomized run. */
  private static final class Run {

    private final long seed;
    private final boolean expireSessions;
    private final boolean restores;
    private final Random random;
    private final Map<Long, CompletableFuture<RecordResult>> results = new HashMap<>();
    private final Map<Long, CompletableFuture<RecordResult>> retries = new HashMap<>();
    private final Map<Long, String> keys = new HashMap<>();

    /** The number of identical fire-and-forget increments per key. */
    private final Map<String, Integer> fireAndForget = new HashMap<>();

    private boolean linksFail;

    Run(long seed, boolean expireSessions, boolean restores) {
      this.restores = restores;
      this.seed = seed;
      this.expireSessions = expireSessions;
      random = new Random(seed);
    }

    Run withFailingLinks() {
      linksFail = true;
      return this;
    }

    void check() {
      try (RecorderHarness harness =
          new RecorderHarness(4, 3, Duration.ofHours(1), 64 << 20, seed)) {
        int faultPercent = random.nextInt(40);
        harness.cluster.delays(() -> Duration.ofMillis(random.nextInt((int) MAX_DELAY.toMillis())));
        harness.cluster.hints(random.nextBoolean());
        harness.cluster.faults(
            request -> random.nextInt(100) < faultPercent ? fault() : Fault.NONE);
        for (long id = 1; id <= INCREMENTS; id++) {
          record(harness, id);
          recordFireAndForget(harness);
          if (random.nextInt(8) == 0) {
            harness.advance(Duration.ofMillis(random.nextInt(60)));
          }
          injectClusterFaults(harness);
          if (linksFail) {
            injectLinkFaults(harness);
          }
        }
        // The other links stay as they are.
        harness.cluster.heal(0);
        harness.cluster.faults(request -> Fault.NONE);
        harness.cluster.publish();
        harness.advance(Duration.ofMinutes(5));
        verify(harness.cluster.rows());
        verifyFireAndForget(harness);
        assertThat(harness.recorder.bytesInFlight()).isZero();
        assertThat(harness.recorder.waiting()).isZero();
        for (int range = 0; range < harness.cluster.rangeCount(); range++) {
          for (FakeLedger.Row row : harness.cluster.ledger(range).rows()) {
            assertThat(harness.cluster.rangeOf(row.key())).isEqualTo(range);
          }
        }
      }
    }

    private Fault fault() {
      Fault fault = FAULTS[random.nextInt(FAULTS.length)];
      // Real sessions are retained for at least 1 hour, and no batch arrives that late.
      return expireSessions && fault == Fault.CUT_AND_LATE ? Fault.CUT_BEFORE : fault;
    }

    private void record(RecorderHarness harness, long id) {
      int kind = random.nextInt(100);
      String key = kind < 4 ? "bad-" + id : "key-" + random.nextInt(20);
      String metric = kind == 99 ? "unknown" : "clicks";
      long time = random.nextInt(10) == 0 ? 1_700_000_000_000L + id : Row.UNTIMED;
      keys.put(id, metric.equals("unknown") ? "bad metric" : key);
      String eventId = random.nextInt(4) == 0 ? "event-" + id : null;
      results.put(id, harness.record(metric, key, id, time, eventId));
      if (eventId != null && random.nextInt(3) == 0) {
        // The caller retries, as if the first call had failed.
        retries.put(id, harness.record(metric, key, id, time, eventId));
      }
    }

    private void recordFireAndForget(RecorderHarness harness) {
      for (int i = random.nextInt(6); i > 0; i--) {
        String key = (random.nextInt(50) == 0 ? "bad-" : "hot-") + random.nextInt(5);
        fireAndForget.merge(key, 1, Integer::sum);
        harness.recorder.record(
            Row.of("clicks", key.getBytes(StandardCharsets.UTF_8))
                .withDelta(FIRE_AND_FORGET_DELTA));
      }
    }

    private void verifyFireAndForget(RecorderHarness harness) {
      Map<String, Integer> applied = new HashMap<>();
      for (FakeLedger.Row row : harness.cluster.rows()) {
        if (row.delta() == FIRE_AND_FORGET_DELTA) {
          applied.merge(row.key(), 1, Integer::sum);
        }
      }
      Map<String, Integer> failed = new HashMap<>();
      Map<String, Integer> inDoubt = new HashMap<>();
      for (RecordFailure failure : harness.failures) {
        (failure.cause().isInDoubt() ? inDoubt : failed)
            .merge(failure.increment().key(), 1, Integer::sum);
      }
      fireAndForget.forEach((key, recorded) -> {
        int max = recorded - failed.getOrDefault(key, 0);
        assertThat(applied.getOrDefault(key, 0))
            .as("seed %d, increments alike of %s", seed, key)
            .isBetween(max - inDoubt.getOrDefault(key, 0), max);
      });
      assertThat(expireSessions || inDoubt.isEmpty()).as("seed %d: in doubt", seed).isTrue();
    }

    private void injectLinkFaults(RecorderHarness harness) {
      harness.cluster.forwardBatches();
      switch (random.nextInt(40)) {
        case 0 -> harness.cluster.blackHole(random.nextInt(3));
        case 1, 2 -> harness.cluster.heal(random.nextInt(3));
        case 3, 4, 5 -> harness.advance(Duration.ofMillis(random.nextInt(3_000)));
        default -> {}
      }
    }

    private void injectClusterFaults(RecorderHarness harness) {
      if (restores && random.nextInt(100) == 0) {
        harness.cluster.restore("id-" + random.nextLong(), 1 << random.nextInt(5));
      }
      if (random.nextInt(60) == 0) {
        int range = random.nextInt(harness.cluster.rangeCount());
        if (random.nextBoolean()) {
          harness.cluster.move(range, random.nextInt(3));
        } else {
          harness.cluster.moveSilently(range, random.nextInt(3));
        }
      }
      if (random.nextInt(80) == 0) {
        harness.cluster.cut(random.nextInt(3));
      }
      if (expireSessions && random.nextInt(100) == 0) {
        harness
            .cluster
            .ledger(random.nextInt(harness.cluster.rangeCount()))
            .forgetSessions(harness.loop.nanoTime(), MAX_DELAY);
      }
    }

    private void verify(List<FakeLedger.Row> rows) {
      Map<Long, Integer> applied = new HashMap<>();
      Map<String, List<Long>> byKey = new HashMap<>();
      for (FakeLedger.Row row : rows) {
        if (row.delta() == FIRE_AND_FORGET_DELTA) {
          continue;
        }
        applied.merge(row.delta(), 1, Integer::sum);
        byKey.computeIfAbsent(row.key(), key -> new ArrayList<>()).add(row.delta());
      }
      results.forEach((id, result) -> verify(id, result, applied.getOrDefault(id, 0)));
      byKey.forEach((key, ids) -> assertThat(ids).as("seed %d, order of %s", seed, key).isSorted());
    }

    private void verify(long id, CompletableFuture<RecordResult> result, int times) {
      String description = "seed " + seed + ", increment " + id + " of " + keys.get(id);
      assertThat(result).as(description).isDone();
      CompletableFuture<RecordResult> retry = retries.getOrDefault(id, result);
      assertThat(retry).as(description).isDone();
      if (!result.isCompletedExceptionally() || !retry.isCompletedExceptionally()) {
        assertThat(times).as(description).isEqualTo(1);
        return;
      }
      TallyringException failure = RecorderHarness.failureOf(result);
      if (failure.isInDoubt()) {
        assertThat(expireSessions).as(description + ": in doubt").isTrue();
        assertThat(times).as(description).isLessThanOrEqualTo(1);
      } else {
        assertThat(times).as(description).isZero();
        // An unknown metric fails its whole batch.
        if (failure.reason() != ErrorReason.ERROR_REASON_METRIC_NOT_FOUND) {
          assertThat(keys.get(id)).as(description + ": " + failure.getMessage()).startsWith("bad");
        }
      }
    }
  }
}
