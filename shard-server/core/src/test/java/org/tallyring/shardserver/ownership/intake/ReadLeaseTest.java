package org.tallyring.shardserver.ownership.intake;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.shardserver.coordination.Coordination.Epochs;
import org.tallyring.shardserver.ownership.meter.RangeState;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.ownership.term.RangeHarness;
import org.tallyring.testkit.ManualScheduler;

final class ReadLeaseTest {

  private final RangeHarness harness = new RangeHarness();
  private final ManualScheduler timers = new ManualScheduler();
  private boolean zooKeeperResponds = true;
  private int epochReads;
  private long endedEpoch;

  @BeforeEach
  void useLeases() {
    // A monotonic clock has an arbitrary origin.
    harness.nanos = -Duration.ofDays(1).toNanos();
    harness.leases =
        new ReadLeases(
            () -> harness.nanos,
            () -> Instant.ofEpochMilli(harness.now),
            (task, delay) -> timers.execute(task),
            this::epochs,
            rangeId -> endedEpoch);
  }

  private CompletableFuture<Epochs> epochs() {
    epochReads++;
    return zooKeeperResponds
        ? CompletableFuture.completedFuture(RangeHarness.epochs(harness.store))
        : new CompletableFuture<>();
  }

  private RangeHandle rangeWithOneIncrement() {
    RangeHandle range = harness.open();
    harness.submit(range, 1, RangeHarness.batch(1, "desk"));
    harness.settle();
    return range;
  }

  private RangeHandle readOnlyRange() {
    RangeHandle range = rangeWithOneIncrement();
    harness.journals.failNextAppend(RangeHarness.RANGE, false);
    harness.submit(range, 1, RangeHarness.batch(2, "desk"));
    harness.settle();
    return range;
  }

  private RangeHandle reopen(RangeHandle lost) {
    RangeHandle next = harness.newRange();
    var _ = next.term().reopen(harness.journals, requireNonNull(lost.term().remainingQueries()));
    harness.settle();
    return next;
  }

  private void outliveLease() {
    harness.nanos += ReadLease.DURATION.toNanos();
  }

  @Test
  void aWriteRenewsTheLease() {
    RangeHandle range = rangeWithOneIncrement();

    assertThat(harness.count(range, "desk")).isEqualTo(1);
    assertThat(epochReads).isZero();
  }

  @Test
  void queriesOfAnIdleRangeShareOneRenewalAndAppendNothing() {
    RangeHandle range = rangeWithOneIncrement();
    outliveLease();

    assertThat(harness.count(range, "desk")).isEqualTo(1);
    assertThat(harness.count(range, "desk")).isEqualTo(1);
    timers.runAll();
    harness.settle();

    assertThat(epochReads).isEqualTo(1);
    assertThat(harness.entries()).isEqualTo(1);
  }

  @Test
  void steadyQueriesOfAShardNeverWaitHoweverRarelyEachRangeIsRead() {
    List<CompletableFuture<Epochs>> inFlight = new ArrayList<>();
    ReadLeases shard =
        new ReadLeases(
            () -> harness.nanos,
            InstantSource.fixed(Instant.EPOCH),
            (task, delay) -> {},
            () -> {
              inFlight.add(new CompletableFuture<>());
              return inFlight.get(inFlight.size() - 1);
            },
            rangeId -> 0);

    for (int rangeId = 0; rangeId < 50; rangeId++) {
      var confirmed = new ReadLease(shard, rangeId, 1, CompletableFuture::new).confirm();

      assertThat(confirmed.getNow(false)).isEqualTo(rangeId > 0);
      inFlight.forEach(proof -> proof.complete(id -> CompletableFuture.completedFuture(1L)));
      harness.nanos += Duration.ofMillis(50).toNanos();
    }
    assertThat(inFlight).hasSize(10);
  }

  @Test
  void aLeaseExpiresWhileTheMachineIsSuspended() {
    RangeHandle range = rangeWithOneIncrement();
    harness.open();

    harness.now += ReadLease.DURATION.toMillis();

    assertThat(harness.count(range, "desk")).isNull();
  }

  @Test
  void anEmptyAppendRenewsTheLeaseWithoutZooKeeper() {
    RangeHandle range = rangeWithOneIncrement();
    outliveLease();
    zooKeeperResponds = false;

    var count = range.read(engine -> RangeHarness.count(engine, "desk"));
    harness.settle();
    assertThat(count).isNotDone();
    timers.runOne();
    harness.settle();

    assertThat(count).isCompletedWithValue(1L);
  }

  @Test
  void aRangeWithoutBookiesStaysReadableUntilAnotherShardClaimsIt() {
    RangeHandle range = readOnlyRange();
    outliveLease();
    assertThat(range.state()).isEqualTo(RangeState.LOST);
    assertThat(harness.count(range, "desk")).isEqualTo(1);

    harness.open();
    outliveLease();

    assertThat(harness.count(range, "desk")).isNull();
  }

  @ParameterizedTest
  @CsvSource({"false, ERROR_REASON_SEQUENCE_GAP", "true, ERROR_REASON_RANGE_IN_HANDOFF"})
  void onlyTheCurrentOwnerRejectsABatchForGood(boolean replaced, ErrorReason expected) {
    RangeHandle range = rangeWithOneIncrement();
    if (replaced) {
      harness.open();
    }
    outliveLease();

    harness.submit(range, 1, RangeHarness.batch(3, "desk"));

    assertThat(Errors.reasonOf(Errors.fromProto(harness.answers.get(1).getError())))
        .isEqualTo(expected);
  }

  @Test
  void responsesStayInOrderWhileARejectionWaitsForTheLease() {
    RangeHandle range = rangeWithOneIncrement();
    outliveLease();
    zooKeeperResponds = false;

    for (int sequence : new int[] {3, 4, 2}) {
      harness.submit(range, 1, RangeHarness.batch(sequence, "desk"));
    }
    harness.settle();
    timers.runOne();
    harness.settle();

    assertThat(harness.answers)
        .extracting(RecordStreamResponse::getSequence)
        .containsExactly(1L, 3L, 4L, 2L);
  }

  @Test
  void aReadIsWithheldIfNeitherZooKeeperNorTheBookiesRespond() {
    RangeHandle range = rangeWithOneIncrement();
    outliveLease();
    zooKeeperResponds = false;

    var count = range.read(engine -> RangeHarness.count(engine, "desk"));
    harness.loop.runAll();
    timers.runAll();

    assertThat(count).isCompletedWithValue(null);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReleasedRangeIsUnreadableWithinItsLease(boolean readOnly) {
    RangeHandle range = readOnly ? readOnlyRange() : rangeWithOneIncrement();

    var _ = range.term().release();

    assertThat(harness.count(range, "desk")).isNull();
  }

  @Test
  void aReopenedRangeEndsTheReadsOfItsPreviousTerm() {
    RangeHandle lost = readOnlyRange();

    RangeHandle next = reopen(lost);
    harness.submit(next, 1, RangeHarness.batch(2, "desk"));
    harness.settle();

    assertThat(harness.count(next, "desk")).isEqualTo(2);
    assertThat(harness.count(lost, "desk")).isNull();
  }

  @ParameterizedTest
  @CsvSource({"false, 1", "true,"})
  void aReopeningRangeIsReadableUnlessAnotherShardHasClaimedIt(
      boolean claimed, @Nullable Long expected) {
    RangeHandle lost = readOnlyRange();
    if (claimed) {
      harness.open();
    }
    harness.replayer = new ManualScheduler();
    RangeHandle next = reopen(lost);
    outliveLease();

    // The read runs after the claim, and before the new term serves.
    var count = next.read(engine -> RangeHarness.count(engine, "desk"));
    harness.replayer.runAll();
    harness.settle();

    assertThat(count).isCompletedWithValue(expected);
  }

  @Test
  void aTakeoverWaitsForTheLease() {
    rangeWithOneIncrement();

    RangeHandle next = harness.open();
    assertThat(next.state()).isEqualTo(RangeState.RECOVERING);
    timers.runAll();
    harness.settle();

    assertThat(next.state()).isEqualTo(RangeState.SERVING);
  }

  @Test
  void onlyTheFirstTakeoverAfterAnEndedEpochSkipsTheWait() {
    endedEpoch = rangeWithOneIncrement().epoch();

    assertThat(harness.open().state()).isEqualTo(RangeState.SERVING);
    assertThat(harness.open().state()).isEqualTo(RangeState.RECOVERING);
  }

  @ParameterizedTest
  @CsvSource({"false, SERVING", "true, RECOVERING"})
  void aHandOffWaitsOnlyIfAnotherShardClaimedTheRange(boolean claimed, RangeState expected) {
    var released = rangeWithOneIncrement().term().release();
    harness.settle();
    if (claimed) {
      harness.open();
    }

    RangeHandle next = harness.newRange();
    next.term().follow(harness.journals);
    var _ = next.term().take(released.join());
    harness.settle();

    assertThat(next.state()).isEqualTo(expected);
  }
}
