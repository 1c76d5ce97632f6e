package org.tallyring.shardserver.ownership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.ownership.RangeHarness.batch;

import com.google.protobuf.ByteString;
import io.grpc.Status.Code;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.NamespaceRestored;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.counts.StateSize;
import org.tallyring.shardserver.memory.HeapMonitor;
import org.tallyring.shardserver.memory.InFlightBudget;
import org.tallyring.shardserver.memory.StateMemory;

/** Tests admission when there is no memory for new keys, or the heap is exhausted. */
final class FullMemoryTest {

  private static final int A = 1;
  private static final int B = 2;
  private static final long HEAP = 100L << 20;

  private int collections;
  private final HeapMonitor heap = new HeapMonitor(HEAP, HEAP, () -> collections++, () -> 0);
  private final StateMemory memory = new StateMemory(heap);
  private final RangeHarness harness = new RangeHarness();
  private final Object other = new Object();
  private final OwnedRange range = open();

  private OwnedRange open() {
    harness.memory = memory;
    return harness.open();
  }

  private void fill() {
    memory.hold(other, new StateSize(HEAP / 2, 0));
  }

  @Test
  void countsExistingKeysAndRejectsNewOnesPerRow() {
    harness.submit(range, A, batch(1, "known"));
    harness.settle();
    fill();
    harness.answers.clear();

    harness.submit(range, A, batch(2, "known", "new", "known", "newer"));
    harness.settle();
    RecordStreamResponse refusal = harness.answers.get(0);
    assertThat(harness.takeAnswers()).containsExactly("2:TOO_MANY_KEYS");
    assertThat(refusal.getInvalidRowsList()).containsExactly(1, 3);
    assertThat(refusal.getError().getCode()).isEqualTo(Code.RESOURCE_EXHAUSTED.value());
    assertThat(refusal.getError().getMessage())
        .startsWith("rows[1].key: cannot add a new key")
        .contains("-Xmx");
    assertThat(harness.count(range, "known")).isEqualTo(1);

    // The rejected batch has not consumed its sequence.
    harness.submit(range, A, batch(2, "known", "known"));
    harness.settle();
    assertThat(harness.takeAnswers()).containsExactly("2:APPLIED");
    assertThat(harness.count(range, "known")).isEqualTo(3);
    assertThat(harness.count(range, "new")).isZero();
  }

  @Test
  void aKeyAdmittedBeforeTheShortageExistsForLaterBatches() {
    harness.submit(range, A, batch(1, "first"));
    fill();
    harness.submit(range, B, batch(1, "first"));
    assertThat(harness.takeAnswers()).isEmpty();

    harness.settle();
    assertThat(harness.takeAnswers()).containsExactly("1:APPLIED", "1:APPLIED");
    assertThat(harness.count(range, "first")).isEqualTo(2);
  }

  @Test
  void acceptsNewKeysAgainWhenMemoryIsFree() {
    fill();
    harness.submit(range, A, batch(1, "new"));
    memory.release(other);
    harness.submit(range, A, batch(1, "new"));
    harness.settle();
    assertThat(harness.takeAnswers()).containsExactly("1:TOO_MANY_KEYS", "1:APPLIED");
  }

  @Test
  void anExhaustedHeapRejectsWritesAndRequestsOneGc() {
    harness.submit(range, A, batch(1, "known"));
    harness.settle();
    harness.answers.clear();
    heap.collected(HEAP, HEAP);

    harness.submit(range, A, batch(2, "known"));
    harness.submit(range, A, batch(2, "known"));
    assertThat(harness.takeAnswers()).containsExactly("2:OVERLOADED", "2:OVERLOADED");
    assertThat(collections).isEqualTo(1);

    heap.collected(HEAP / 2, HEAP / 2);
    harness.submit(range, A, batch(2, "known"));
    harness.settle();
    assertThat(harness.takeAnswers()).containsExactly("2:APPLIED");
    assertThat(harness.count(range, "known")).isEqualTo(2);
  }

  @Test
  void eventIdsExpireWhileWritesAreRejected() {
    RecordBatch.Builder identified = batch(1, "known").toBuilder();
    identified.setEventIds(ByteString.copyFromUtf8("id")).addEventIdLengths(2);
    harness.submit(range, A, identified.build());
    harness.settle();
    heap.collected(HEAP, HEAP);

    harness.submit(range, A, batch(2, "known"));
    harness.settle();
    assertThat(harness.ask(range, this::remembersEventIds)).isTrue();

    harness.now += Duration.ofDays(2).toMillis();
    harness.submit(range, A, batch(2, "known"));
    harness.settle();
    assertThat(harness.ask(range, this::remembersEventIds)).isFalse();
    assertThat(harness.takeAnswers()).containsExactly("1:APPLIED", "2:OVERLOADED", "2:OVERLOADED");
    assertThat(harness.count(range, "known")).isEqualTo(1);
    assertThat(harness.<Long>ask(range, engine -> engine.reads().watermarkMillis(RangeHarness.UID)))
        .as("the newest event")
        .isLessThan(harness.now - Duration.ofDays(1).toMillis());
  }

  private boolean remembersEventIds(RangeEngine engine) {
    return engine.clockEntry(harness.now) != null;
  }

  @Test
  void rejectsARestoreWhileNewKeysAreRejected() {
    fill();
    CompletableFuture<Long> restored =
        range.append(
            JournalEntry.newBuilder()
                .setNamespaceRestored(NamespaceRestored.newBuilder().setNamespaceUid(9))
                .build(),
            engine -> engine.stats().keys());
    assertThat(restored)
        .isCompletedExceptionally()
        .failsWithin(Duration.ZERO)
        .withThrowableThat()
        .havingCause()
        .satisfies(
            cause ->
                assertThat(Errors.reasonOf(cause))
                    .isEqualTo(ErrorReason.ERROR_REASON_TOO_MANY_KEYS));
    assertThat(harness.entries()).isZero();
  }

  @Test
  void batchesInFlightUseTheMemoryThatCountsLeave() {
    InFlightBudget ofOne = new InFlightBudget(HEAP, memory);
    InFlightBudget ofAnother = new InFlightBudget(HEAP, memory);
    int bytes = (int) HEAP / 32;
    assertThat(ofOne.tryTake(bytes, bytes)).isTrue();
    assertThat(ofAnother.tryTake(bytes, bytes)).isTrue();
    ofAnother.giveBack(bytes);

    fill();
    assertThat(ofAnother.tryTake(1, 1)).isFalse();
    ofOne.giveBack(bytes);
    assertThat(ofAnother.tryTake(bytes, bytes)).isTrue();
  }

  @Test
  void snapshotsWaitWhileTooManyBytesAwaitStorage() {
    SnapshotThrottle turns = new SnapshotThrottle(Runnable::run, () -> 0, memory);
    CompletableFuture<Void> stored = new CompletableFuture<>();
    turns.store(List.of(new byte[(int) HEAP / 32]), chunks -> stored);
    assertThat(turns.take()).isFalse();
    stored.complete(null);
    assertThat(turns.take()).isTrue();
  }

  @Test
  void aRangeThatDoesNotFitStaysClosedAndReportsTheRequiredHeap() {
    assertThat(memory.warning()).isEmpty();
    assertThat(harness.newRange().term().reserve(HEAP)).isFalse();
    assertThat(memory.warning().orElseThrow())
        .startsWith("1 ranges are closed")
        .contains("-Xmx204m or more");

    memory.notWanted("shard-1", RangeHarness.RANGE);
    assertThat(memory.warning()).isEmpty();
    assertThat(harness.newRange().term().reserve(HEAP / 4)).isTrue();
  }
}
