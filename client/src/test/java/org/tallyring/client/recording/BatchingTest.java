package org.tallyring.client.recording;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.client.RecordResult;
import org.tallyring.client.fake.Fault;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;

/**
 * Tests when batches are sent, on a manual clock. Shard 0 owns the even ranges, shard 1 the odd
 * ones.
 */
final class BatchingTest {

  private static final int RANGES = 4;
  private static final Duration ROUND_TRIP = Duration.ofMillis(1);

  @AutoClose private final RecorderHarness harness = new RecorderHarness(RANGES, 2);

  /** The number of rows of each batch that a shard has processed. */
  private final List<Integer> batchRows = new ArrayList<>();

  @BeforeEach
  void connectEveryRange() {
    for (int range = 0; range < RANGES; range++) {
      harness.record(key(range, 0), 1);
    }
    harness.advance(Duration.ofSeconds(1));
    harness.cluster.faults(request -> {
      batchRows.add(request.getBatch().getKeyLengthsCount());
      return Fault.NONE;
    });
  }

  @Test
  void sendsAnAwaitedIncrementImmediately() {
    long before = harness.loop.nanoTime();
    for (int call = 0; call < 10; call++) {
      CompletableFuture<RecordResult> result = harness.record("key-" + call, 1);
      harness.loop.runAll();
      assertThat(result).isCompletedWithValue(RecordResult.APPLIED);
    }
    assertThat(harness.loop.nanoTime()).isEqualTo(before);
    assertThat(harness.recorder.bytesInFlight()).isZero();
  }

  @Test
  void callersShareBatchesWhileARequestToTheirShardIsInFlight() {
    harness.cluster.delays(() -> ROUND_TRIP);
    List<CompletableFuture<RecordResult>> results = new ArrayList<>();
    for (int caller = 0; caller < 51; caller++) {
      results.add(harness.record(key(caller % 2 * 2, caller), 1));
      harness.loop.runAll();
    }

    harness.advance(ROUND_TRIP.multipliedBy(3));

    assertThat(batchRows).containsExactly(1, 25, 25);
    assertThat(results).allSatisfy(result -> assertThat(result).isCompleted());
  }

  @Test
  void callersThatAreBeingWokenShareTheNextBatch() {
    Queue<Runnable> callbacks = new ArrayDeque<>();
    try (RecorderHarness slow =
        new RecorderHarness(1, 1, Duration.ofMinutes(1), 1 << 20, 7, callbacks::add)) {
      slow.record("first", 1);
      slow.loop.runAll();
      slow.record("second", 1);
      slow.loop.runAll();
      assertThat(slow.cluster.rows()).hasSize(1);

      callbacks.forEach(Runnable::run);
      slow.loop.runAll();
      assertThat(slow.cluster.rows()).hasSize(2);
    }
  }

  @Test
  void aSlowShardDoesNotDelayTheCallersOfAnother() {
    harness.cluster.delays(() -> Duration.ofSeconds(1));
    CompletableFuture<RecordResult> slow = harness.record(key(0, 0), 1);
    harness.loop.runAll();
    harness.cluster.delays(() -> Duration.ZERO);

    CompletableFuture<RecordResult> fast = harness.record(key(1, 0), 1);
    harness.loop.runAll();

    assertThat(fast).isCompleted();
    assertThat(slow).isNotDone();
  }

  @Test
  void aLostResponseDelaysTheOtherRangesOfItsShardByTheLingerAtMost() {
    harness.cluster.faults(
        request -> request.getBatch().getRangeId() == 0 ? Fault.ANSWER_LOST : Fault.NONE);
    harness.record(key(0, 0), 1);
    harness.loop.runAll();

    CompletableFuture<RecordResult> behind = harness.record(key(2, 0), 1);
    harness.advance(RecordingSettings.LINGER);

    assertThat(behind).isCompleted();
  }

  @Test
  void anIncrementThatIsNotAwaitedLingers() {
    recordWithoutResult(key(0, 0));
    harness.advance(RecordingSettings.LINGER.minusNanos(1));
    assertThat(batchRows).isEmpty();

    harness.advance(Duration.ofNanos(1));
    assertThat(batchRows).containsExactly(1);
  }

  @Test
  void sendsLingeringRowsWithAnAwaitedIncrementOfTheirRange() {
    recordWithoutResult(key(0, 0));
    recordWithoutResult(key(2, 0));
    harness.record(key(0, 1), 1);
    harness.loop.runAll();

    assertThat(batchRows).containsExactly(2);
  }

  @Test
  void sendsAFullBatchImmediately() {
    for (int row = 0; row < RecordingSettings.BATCH_ROWS; row++) {
      byte[] key = key(0, 0).getBytes(StandardCharsets.UTF_8);
      harness.recorder.record(Row.of("clicks", key).withDelta(row + 1));
    }
    harness.loop.runAll();

    assertThat(batchRows).containsExactly(RecordingSettings.BATCH_ROWS);
  }

  @ParameterizedTest
  @ValueSource(ints = {8, 64, 256})
  void waitingCallersOfASlowClusterShareMessagesAtAnyRangeCount(int ranges) {
    for (int seed = 1; seed <= 10; seed++) {
      assertThatCallersShareMessages(ranges, seed);
    }
  }

  private static void assertThatCallersShareMessages(int ranges, int seed) {
    try (RecorderHarness slow = new RecorderHarness(ranges, 3)) {
      Set<Long> sendTimes = new HashSet<>();
      AtomicInteger rows = new AtomicInteger();
      // Shards that respond at the same instant would keep the callers together without rounds.
      Random delays = new Random(seed);
      slow.cluster.delays(() -> {
        sendTimes.add(slow.loop.nanoTime());
        return Duration.ofNanos(delays.nextInt(10_000_000, 20_000_000));
      });
      Random keys = new Random(seed);
      for (int caller = 0; caller < 50; caller++) {
        callRepeatedly(slow, keys);
        slow.advance(Duration.ofMillis(1));
      }
      slow.advance(Duration.ofSeconds(2));
      sendTimes.clear();
      slow.cluster.faults(request -> {
        rows.addAndGet(request.getBatch().getKeyLengthsCount());
        return Fault.NONE;
      });
      slow.advance(Duration.ofSeconds(1));

      assertThat(sendTimes).hasSizeGreaterThan(40);
      assertThat(rows.get())
          .as("50 callers per round, except at both ends, with seed %d", seed)
          .isBetween(50 * (sendTimes.size() - 1), 50 * (sendTimes.size() + 1));
    }
  }

  @Test
  void aFewCallersDoNotWaitForEachOthersShards() {
    measureRoundTrips();
    var _ = harness.record(key(0, 0), 1);
    harness.loop.runAll();
    CompletableFuture<RecordResult> other = harness.record(key(1, 0), 1);
    harness.advance(ROUND_TRIP);

    assertThat(other).isCompleted();
  }

  @Test
  void aHungShardStopsDelayingTheCallersOfAnother() {
    measureRoundTrips();
    harness.cluster.faults(
        request -> request.getBatch().getRangeId() == 0 ? Fault.ANSWER_LOST : Fault.NONE);
    for (int caller = 0; caller < 10; caller++) {
      var _ = harness.record(key(0, caller), 1);
    }
    harness.advance(Round.MAX_WAIT);

    // The first call follows a pause, and would not wait in any case.
    for (int call = 0; call < 3; call++) {
      CompletableFuture<RecordResult> other = harness.record(key(1, 0), 1);
      harness.advance(ROUND_TRIP);
      assertThat(other).isCompletedWithValue(RecordResult.APPLIED);
    }
  }

  private void measureRoundTrips() {
    harness.cluster.delays(() -> ROUND_TRIP);
    for (int call = 0; call < 100; call++) {
      var _ = harness.record(key(call % 2, 0), 1);
      harness.advance(ROUND_TRIP);
    }
  }

  private static void callRepeatedly(RecorderHarness harness, Random keys) {
    var _ = harness.record("key-" + keys.nextInt(), 1).thenRun(() -> callRepeatedly(harness, keys));
  }

  @ParameterizedTest
  @ValueSource(ints = {8, 64})
  void batchesPerSecondDoNotGrowWithTheRanges(int ranges) {
    try (RecorderHarness wide = new RecorderHarness(ranges, 1)) {
      AtomicInteger batches = new AtomicInteger();
      wide.cluster.faults(request -> {
        batches.incrementAndGet();
        return Fault.NONE;
      });
      for (int i = 0; i < 20_000; i++) {
        wide.recorder.record(Row.of("clicks", ("key-" + i).getBytes(StandardCharsets.UTF_8)));
        wide.advance(Duration.ofNanos(50_000));
      }
      wide.advance(RecordingSettings.MAX_LINGER);

      assertThat(wide.cluster.rows()).hasSize(20_000);
      assertThat(batches).hasValueLessThan(1_500);
    }
  }

  private void recordWithoutResult(String key) {
    harness.recorder.record(Row.of("clicks", key.getBytes(StandardCharsets.UTF_8)));
  }

  /** Returns a key of a range; different numbers give different keys. */
  private static String key(int range, int number) {
    KeyHash hash = new KeyHash("shop");
    RangeTable table = new RangeTable(RANGES);
    for (int attempt = 0; ; attempt++) {
      String key = number + "-" + attempt;
      if (table.rangeOf(hash.hash(key.getBytes(StandardCharsets.UTF_8))) == range) {
        return key;
      }
    }
  }
}
