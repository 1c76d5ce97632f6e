package org.tallyring.client.recording;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.tallyring.client.recording.RecorderHarness.failureOf;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.tallyring.client.RecordResult;
import org.tallyring.client.RecordTotals;
import org.tallyring.client.TallyringException;
import org.tallyring.client.fake.FakeLedger;
import org.tallyring.client.fake.Fault;
import org.tallyring.proto.v1.ErrorReason;

/** Tests the recorder with one range and two shards, on a manual clock. */
@SuppressWarnings("FutureReturnValueIgnored") // Many tests check the cluster instead.
final class RecorderTest {

  private static final Duration DEADLINE = Duration.ofSeconds(20);
  private static final long MAX_BYTES = 64 << 10;

  @AutoClose
  private final RecorderHarness harness = new RecorderHarness(1, 2, DEADLINE, MAX_BYTES, 7);

  @Test
  void rowsWithAndWithoutATimeDoNotShareABatchAndKeepTheirOrder() {
    harness.record("clicks", "a", 1, Row.UNTIMED);
    harness.record("clicks", "a", 2, 5000);
    harness.record("views", "a", 3, 4000);
    harness.record("clicks", "a", 4, Row.UNTIMED);
    harness.advance(Duration.ofMillis(50));

    assertThat(harness.cluster.rows())
        .containsExactly(
            new FakeLedger.Row("clicks", "a", 1, null),
            new FakeLedger.Row("clicks", "a", 2, 5000L),
            new FakeLedger.Row("views", "a", 3, 4000L),
            new FakeLedger.Row("clicks", "a", 4, null));
  }

  @Test
  void mergesIdenticalIncrementsAndCountsThemAll() {
    byte[] key = "hot".getBytes(StandardCharsets.UTF_8);
    for (int i = 0; i < 5_000; i++) {
      harness.recorder.record(Row.of("clicks", key).withDelta(2));
    }
    assertThat(harness.recorder.bytesInFlight()).isLessThan(100);
    CompletableFuture<RecordResult> awaited = harness.record("hot", 2);
    harness.recorder.record(new Row("clicks", key, Row.NO_USER, 2, null, 4000, null, Labels.NONE));
    harness.recorder.record(
        new Row("clicks", key, Row.NO_USER, 2, null, 4000, new byte[] {1}, Labels.NONE));
    harness.recorder.record(
        new Row("clicks", key, new byte[] {'u'}, 2, null, 4000, null, Labels.NONE));
    harness.advance(Duration.ofMillis(50));

    assertThat(harness.cluster.rows()).hasSize(5_004).allMatch(row -> row.delta() == 2);
    assertThat(harness.recorder.totals()).isEqualTo(new RecordTotals(5_004, 0, 0, 0));
    assertThat(awaited).isCompletedWithValue(RecordResult.APPLIED);
    assertThat(harness.recorder.bytesInFlight()).isZero();
  }

  @Test
  void shardsOfOneProcessShareOneStream() {
    try (RecorderHarness three = new RecorderHarness(8, 3)) {
      three.cluster.inOneProcess();
      three.cluster.publish();
      three.loop.runAll();

      for (int key = 0; key < 100; key++) {
        three.record("key-" + key, 1);
      }
      three.advance(Duration.ofMillis(8));

      assertThat(three.recorder.totals().applied()).isEqualTo(100);
      assertThat(three.recorder.streams()).isEqualTo(1);
    }
  }

  @Test
  void whileSealedBatchesWaitTheNextOneGrows() {
    List<Integer> sent = new ArrayList<>();
    harness.cluster.faults(request -> {
      sent.add(request.getBatch().getKeyLengthsCount());
      return Fault.NONE;
    });
    harness.cluster.delays(() -> Duration.ofSeconds(1));
    for (int i = 0; i < 3 * RecordingSettings.BATCHES_IN_FLIGHT; i++) {
      harness.record("clicks", "key-" + i, 1, 5000);
      harness.advance(RecordingSettings.LINGER_WHILE_BUSY.multipliedBy(2));
    }
    harness.advance(Duration.ofSeconds(10));

    assertThat(harness.recorder.totals().applied())
        .isEqualTo(3L * RecordingSettings.BATCHES_IN_FLIGHT);
    // One row in each batch that could be sent and in the first queued one; the other rows share
    // batches.
    assertThat(sent.subList(0, RecordingSettings.BATCHES_IN_FLIGHT + 1)).containsOnly(1);
    assertThat(sent.size()).isLessThan(2 * RecordingSettings.BATCHES_IN_FLIGHT);
  }

  @Test
  void aFullBufferRejectsIncrements() {
    harness.cluster.faults(request -> Fault.ANSWER_LOST);
    for (int i = 0; i < MAX_BYTES / 512; i++) {
      assertThat(
              harness.recorder.tryRecord(
                  Row.of("clicks", String.format("%0480d", i).getBytes(StandardCharsets.UTF_8))))
          .isTrue();
    }
    assertThat(harness.recorder.bytesInFlight()).isEqualTo(MAX_BYTES);
    harness.advance(DEADLINE.multipliedBy(2));

    // Batches in doubt keep their budget, so the buffer stays full.
    Row row = Row.of("clicks", new byte[] {'a'});
    assertThat(harness.recorder.tryRecord(row)).isFalse();
    assertThatThrownBy(() -> harness.recorder.record(row))
        .isInstanceOfSatisfying(
            TallyringException.class,
            rejected -> {
              assertThat(rejected.reason()).isEqualTo(ErrorReason.ERROR_REASON_OVERLOADED);
              assertThat(rejected.isInDoubt()).isFalse();
            });
    assertThat(harness.recorder.recorded()).isEqualTo(MAX_BYTES / 512);
  }

  @Test
  void eachAttemptCarriesTheAgeOfRowsWithoutATime() {
    List<Integer> ages = new ArrayList<>();
    harness.cluster.faults(request -> {
      ages.add(request.getBatch().getAgeMillis());
      return ages.size() == 1 ? Fault.ANSWER_LOST : Fault.NONE;
    });
    harness.record("a", 1);
    harness.loop.runAll();
    harness.record("clicks", "b", 1, 5000);
    harness.advance(Duration.ofSeconds(3));
    harness.cluster.move(0, 1);
    harness.loop.runAll();

    assertThat(ages).containsExactly(0, 0, 3000);
  }

  @Test
  void incrementsThatWaitOutAnOutageKeepTheirTime() {
    harness.cluster.stop(0);
    harness.cluster.stop(1);
    harness.loop.runAll();
    List<Long> recordedAt = new ArrayList<>();
    List<Long> errors = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      recordedAt.add(harness.loop.nanoTime());
      harness.recorder.record(Row.of("clicks", new byte[] {'a'}).withDelta(i + 1));
      harness.advance(Duration.ofMillis(30));
    }
    assertThat(harness.recorder.bytesInFlight()).isGreaterThan(20L * Lanes.BATCH_BYTES);
    harness.cluster.faults(request -> {
      long countedAt = harness.loop.nanoTime() - request.getBatch().getAgeMillis() * 1_000_000L;
      FakeLedger.rows(request.getBatch())
          .forEach(row -> errors.add(Math.abs(recordedAt.get(errors.size()) - countedAt)));
      return Fault.NONE;
    });
    harness.cluster.start(0);
    harness.advance(Duration.ofSeconds(10));

    assertThat(errors)
        .hasSize(100)
        .allMatch(error -> error <= RecordingSettings.TIME_PRECISION.toNanos());
    assertThat(harness.recorder.bytesInFlight()).isZero();
  }

  @Test
  void anUnsentBatchFailsDefinitelyAtTheDeadline() {
    harness.cluster.stop(0);
    harness.cluster.stop(1);
    harness.loop.runAll();
    CompletableFuture<RecordResult> result = harness.record("a", 1);

    harness.advance(DEADLINE.minusMillis(1));
    assertThat(result).isNotDone();
    harness.advance(DEADLINE.dividedBy(10));

    TallyringException failure = failureOf(result);
    assertThat(failure.reason()).isEqualTo(ErrorReason.ERROR_REASON_DEADLINE);
    assertThat(failure.isInDoubt()).isFalse();
    assertThat(harness.recorder.bytesInFlight()).isZero();
  }

  @Test
  void aSentBatchIsInDoubtAtTheDeadlineAndIsStillRetried() {
    harness.cluster.faults(request -> Fault.ANSWER_LOST);
    CompletableFuture<RecordResult> first = harness.record("a", 1);
    harness.advance(DEADLINE.plus(DEADLINE.dividedBy(10)));

    assertThat(failureOf(first).isInDoubt()).isTrue();
    assertThat(failureOf(first).isRetryable()).isFalse();
    assertThat(harness.recorder.bytesInFlight()).isPositive();

    harness.cluster.faults(request -> Fault.NONE);
    CompletableFuture<RecordResult> second = harness.record("a", 2);
    harness.advance(Duration.ofSeconds(15));

    assertThat(second).isCompletedWithValue(RecordResult.APPLIED);
    assertThat(harness.cluster.rows()).extracting(FakeLedger.Row::delta).containsExactly(1L, 2L);
    assertThat(harness.cluster.ledger(0).sessions()).isEqualTo(1);
    assertThat(harness.recorder.bytesInFlight()).isZero();
    assertThat(harness.recorder.totals()).isEqualTo(new RecordTotals(1, 0, 0, 1));
  }

  @Test
  void aRejectedRowFailsAloneAndTheSessionContinues() {
    CompletableFuture<RecordResult> good = harness.record("a", 1);
    CompletableFuture<RecordResult> bad = harness.record("bad", 2);
    CompletableFuture<RecordResult> better = harness.record("b", 3);
    harness.recorder.record(
        Row.of("clicks", "bad too".getBytes(StandardCharsets.UTF_8)).withDelta(4));
    harness.advance(Duration.ofMillis(50));

    assertThat(good).isCompletedWithValue(RecordResult.APPLIED);
    assertThat(better).isCompletedWithValue(RecordResult.APPLIED);
    assertThat(failureOf(bad).reason()).isEqualTo(ErrorReason.ERROR_REASON_BAD_KEY);
    assertThat(failureOf(bad)).hasMessage("key: bad (expected: a good one)");
    assertThat(harness.failures)
        .singleElement()
        .satisfies(failure -> {
          assertThat(failure.increment().key()).isEqualTo("bad too");
          assertThat(failure.increment().delta()).isEqualTo(4);
        });
    assertThat(harness.cluster.rows()).extracting(FakeLedger.Row::delta).containsExactly(1L, 3L);
    assertThat(harness.cluster.ledger(0).sessions()).isEqualTo(1);
  }

  @Test
  void anEventIdCountsOnceWithinABatchAndAcrossBatches() {
    CompletableFuture<RecordResult> first = recordWithEventId("a", 1, "x");
    CompletableFuture<RecordResult> again = recordWithEventId("a", 1, "x");
    CompletableFuture<RecordResult> other = harness.record("a", 2);
    harness.advance(Duration.ofMillis(50));
    CompletableFuture<RecordResult> later = recordWithEventId("a", 1, "x");
    harness.advance(Duration.ofMillis(50));

    assertThat(first).isCompletedWithValue(RecordResult.APPLIED);
    assertThat(again).isCompletedWithValue(RecordResult.DUPLICATE);
    assertThat(other).isCompletedWithValue(RecordResult.APPLIED);
    assertThat(later).isCompletedWithValue(RecordResult.DUPLICATE);
    assertThat(harness.cluster.rows()).extracting(FakeLedger.Row::delta).containsExactly(1L, 2L);
    assertThat(harness.recorder.totals()).isEqualTo(new RecordTotals(2, 2, 0, 0));
    assertThat(harness.recorder.bytesInFlight()).isZero();
  }

  @Test
  void anEventIdConflictFailsOnlyItsOwnRow() {
    recordWithEventId("a", 1, "x");
    recordWithEventId("b", 5, "y");
    harness.advance(Duration.ofMillis(50));
    CompletableFuture<RecordResult> conflicting = recordWithEventId("a", 2, "x");
    CompletableFuture<RecordResult> repeated = recordWithEventId("b", 5, "y");
    CompletableFuture<RecordResult> fresh = recordWithEventId("b", 6, "z");
    harness.advance(Duration.ofMillis(50));

    assertThat(failureOf(conflicting).reason())
        .isEqualTo(ErrorReason.ERROR_REASON_EVENT_ID_CONFLICT);
    assertThat(failureOf(conflicting).isInDoubt()).isFalse();
    assertThat(repeated).isCompletedWithValue(RecordResult.DUPLICATE);
    assertThat(fresh).isCompletedWithValue(RecordResult.APPLIED);
    assertThat(harness.cluster.rows())
        .extracting(FakeLedger.Row::delta)
        .containsExactly(1L, 5L, 6L);
  }

  private CompletableFuture<RecordResult> recordWithEventId(
      String key, long delta, String eventId) {
    return harness.record("clicks", key, delta, Row.UNTIMED, eventId);
  }

  @Test
  void aPermanentlyRejectedBatchLeavesNoSequenceGap() {
    CompletableFuture<RecordResult> rejected = harness.record("unknown", "a", 1, Row.UNTIMED);
    harness.recorder.sendNow();
    CompletableFuture<RecordResult> next = harness.record("a", 2);
    harness.advance(Duration.ofMillis(50));

    assertThat(failureOf(rejected).reason()).isEqualTo(ErrorReason.ERROR_REASON_METRIC_NOT_FOUND);
    assertThat(next).isCompletedWithValue(RecordResult.APPLIED);
    assertThat(harness.cluster.ledger(0).sessions()).isEqualTo(1);
  }

  @Test
  void replacesAnExpiredIdleSessionTransparently() {
    harness.record("a", 1);
    harness.advance(Duration.ofMillis(50));
    harness.cluster.ledger(0).forgetAllSessions();

    CompletableFuture<RecordResult> result = harness.record("a", 2);
    harness.advance(Duration.ofMillis(50));

    assertThat(result).isCompletedWithValue(RecordResult.APPLIED);
    assertThat(harness.cluster.rows()).extracting(FakeLedger.Row::delta).containsExactly(1L, 2L);
  }

  @Test
  void aBatchWithALostResponseIsInDoubtIfItsSessionExpires() {
    harness.record("a", 1);
    harness.advance(Duration.ofMillis(50));
    harness.cluster.faults(request -> Fault.CUT_AFTER);
    CompletableFuture<RecordResult> lost = harness.record("a", 2);
    harness.advance(Duration.ofMillis(3));
    harness.cluster.ledger(0).forgetAllSessions();
    harness.cluster.faults(request -> Fault.NONE);
    CompletableFuture<RecordResult> next = harness.record("a", 3);
    harness.advance(Duration.ofSeconds(5));

    assertThat(failureOf(lost).isInDoubt()).isTrue();
    assertThat(next).isCompletedWithValue(RecordResult.APPLIED);
    assertThat(harness.cluster.rows())
        .extracting(FakeLedger.Row::delta)
        .containsExactly(1L, 2L, 3L);
  }

  @Test
  void doesNotRetryAFirstBatchInDoubtIfItsSessionMayHaveExpired() {
    harness.cluster.faults(request -> Fault.ANSWER_LOST);
    CompletableFuture<RecordResult> lost = harness.record("a", 1);
    harness.advance(Duration.ofSeconds(11));
    harness.cluster.stop(0);
    harness.advance(RecordingSettings.MAX_SESSION_DOUBT.plusMinutes(31));
    harness.cluster.ledger(0).forgetAllSessions();
    harness.cluster.faults(request -> Fault.NONE);
    harness.cluster.start(0);
    CompletableFuture<RecordResult> next = harness.record("a", 2);
    harness.advance(Duration.ofSeconds(10));

    assertThat(failureOf(lost).isInDoubt()).isTrue();
    assertThat(next).isCompletedWithValue(RecordResult.APPLIED);
    assertThat(harness.cluster.rows()).extracting(FakeLedger.Row::delta).containsExactly(1L, 2L);
  }

  @Test
  void onlyTheRetryOfAnAttemptInDoubtRequestsAFinalRejection() {
    List<Fault> faults = List.of(Fault.OVERLOADED, Fault.CUT_BEFORE, Fault.NONE);
    List<Boolean> finalRejectionFlags = new ArrayList<>();
    harness.cluster.faults(request -> {
      finalRejectionFlags.add(request.getBatch().getRejectionIsFinal());
      return faults.get(finalRejectionFlags.size() - 1);
    });
    CompletableFuture<RecordResult> result = harness.record("a", 1);
    harness.advance(Duration.ofSeconds(5));

    assertThat(result).isCompletedWithValue(RecordResult.APPLIED);
    assertThat(finalRejectionFlags).containsExactly(false, false, true);
  }

  @Test
  void retriesAfterALostResponseAndCountsOnce() {
    harness.cluster.faults(request -> Fault.CUT_AFTER);
    CompletableFuture<RecordResult> result = harness.record("a", 1);
    harness.advance(Duration.ofMillis(3));
    harness.cluster.faults(request -> Fault.NONE);
    harness.advance(Duration.ofSeconds(1));

    assertThat(result).isCompletedWithValue(RecordResult.APPLIED);
    assertThat(harness.cluster.rows()).hasSize(1);
    assertThat(harness.recorder.totals()).isEqualTo(new RecordTotals(1, 0, 0, 0));
  }

  /** Only the lost response said whether the event id was already counted. */
  @Test
  void reportsOnlyRowsWithEventIdsAsDuplicatesAfterALostResponse() {
    harness.cluster.faults(request -> Fault.CUT_AFTER);
    CompletableFuture<RecordResult> plain = harness.record("a", 1);
    CompletableFuture<RecordResult> event = recordWithEventId("a", 2, "x");
    harness.advance(Duration.ofMillis(3));
    harness.cluster.faults(request -> Fault.NONE);
    harness.advance(Duration.ofSeconds(1));

    assertThat(plain).isCompletedWithValue(RecordResult.APPLIED);
    assertThat(event).isCompletedWithValue(RecordResult.DUPLICATE);
    assertThat(harness.cluster.rows()).hasSize(2);
    assertThat(harness.recorder.totals()).isEqualTo(new RecordTotals(1, 1, 0, 0));
  }

  /** Records first, because the subscription that this opens would reveal the move. */
  private void moveSilently() {
    var _ = harness.record("first", 1);
    harness.advance(Duration.ofMillis(3));
    harness.cluster.moveSilently(0, 1);
  }

  @Test
  void followsAnOwnerHintImmediately() {
    moveSilently();
    CompletableFuture<RecordResult> result = harness.record("a", 1);
    harness.advance(Duration.ofMillis(3));

    assertThat(result).isCompletedWithValue(RecordResult.APPLIED);
  }

  @Test
  void withoutAHintATopologyUpdateEndsTheBackoff() {
    harness.cluster.hints(false);
    moveSilently();
    CompletableFuture<RecordResult> result = harness.record("a", 1);
    harness.advance(Duration.ofMillis(3));
    assertThat(result).isNotDone();

    harness.cluster.publish();
    harness.loop.runAll();

    assertThat(result).isCompletedWithValue(RecordResult.APPLIED);
  }

  @Test
  void anUnresponsiveFormerOwnerDoesNotDelayFailover() {
    harness.cluster.faults(request -> Fault.ANSWER_LOST);
    CompletableFuture<RecordResult> result = harness.record("a", 1);
    harness.advance(Duration.ofMillis(3));
    harness.cluster.faults(request -> Fault.NONE);

    harness.cluster.move(0, 1);
    harness.loop.runAll();

    assertThat(result).isCompletedWithValue(RecordResult.APPLIED);
    assertThat(harness.cluster.rows()).hasSize(1);
  }

  @Test
  void leavesAPausedOwnerThatWasTheSourceOfTheTopology() {
    harness.cluster.pause(0);
    CompletableFuture<RecordResult> result = harness.record("a", 1);
    harness.advance(Duration.ofMillis(700));

    harness.cluster.drop(0);
    harness.cluster.move(0, 1);
    harness.loop.runAll();

    assertThat(result).isCompletedWithValue(RecordResult.APPLIED);
    assertThat(harness.cluster.rows()).hasSize(1);
    assertThat(harness.cluster.streams(0)).isZero();
  }

  @Test
  void anOwnershipChangeDuringAProbeResetsTheBackoff() {
    harness.cluster.faults(request -> Fault.IN_DOUBT_LOST);
    CompletableFuture<RecordResult> result = harness.record("a", 1);
    harness.advance(Duration.ofMillis(1_500));
    AtomicBoolean announced = new AtomicBoolean();
    harness.cluster.faults(request -> {
      if (announced.getAndSet(true)) {
        return Fault.NONE;
      }
      harness.cluster.move(0, 0);
      return Fault.IN_DOUBT_LOST;
    });
    while (!announced.get()) {
      harness.advance(Duration.ofMillis(10));
    }

    harness.advance(Duration.ofMillis(20));

    assertThat(result).isCompletedWithValue(RecordResult.APPLIED);
  }

  @Test
  void probesAnUnavailableRangeWithOneBatchAndBackoff() {
    List<Long> sequences = new ArrayList<>();
    List<Long> times = new ArrayList<>();
    harness.cluster.faults(request -> {
      sequences.add(request.getBatch().getSequence());
      times.add(harness.loop.nanoTime());
      return Fault.IN_HANDOFF;
    });
    List<CompletableFuture<RecordResult>> results = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      results.add(harness.record("a", i + 1));
      harness.recorder.sendNow();
    }
    harness.loop.runAll();
    int first = sequences.size();

    harness.advance(RecordingSettings.STALE_TOPOLOGY_AFTER.minusMillis(500));
    int last = sequences.size() - 1;
    long firstWait = times.get(first) - times.get(first - 1);
    assertThat(sequences.subList(first, last + 1)).containsOnly(1L);
    assertThat(times.get(last) - times.get(last - 1)).isGreaterThan(3 * firstWait);

    harness.cluster.faults(request -> Fault.NONE);
    harness.cluster.move(0, 1);
    harness.loop.runAll();

    assertThat(results).allSatisfy(each -> assertThat(each).isCompleted());
    assertThat(harness.cluster.rows())
        .extracting(FakeLedger.Row::delta)
        .containsExactly(1L, 2L, 3L, 4L, 5L);
  }

  @Test
  void limitsTheBatchesInFlight() {
    AtomicInteger arrived = new AtomicInteger();
    harness.cluster.faults(request -> {
      arrived.incrementAndGet();
      return Fault.ANSWER_LOST;
    });
    for (int i = 0; i < 20; i++) {
      harness.record("a", i + 1);
      harness.recorder.sendNow();
    }
    harness.loop.runAll();

    assertThat(arrived).hasValue(RecordingSettings.BATCHES_IN_FLIGHT);
  }

  @Test
  void closeFlushesAndRejectsNewIncrements() {
    CompletableFuture<RecordResult> last = harness.record("a", 1);
    CompletableFuture<?> closing = harness.recorder.close();
    harness.loop.runAll();

    assertThat(closing).isCompleted();
    assertThat(last).isCompletedWithValue(RecordResult.APPLIED);
    assertThatThrownBy(() -> harness.record("a", 1)).isInstanceOf(IllegalStateException.class);
    assertThat(harness.recorder.bytesInFlight()).isZero();
  }
}
