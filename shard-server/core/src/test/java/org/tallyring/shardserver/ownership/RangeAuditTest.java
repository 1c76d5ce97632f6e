package org.tallyring.shardserver.ownership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.tallyring.shardserver.ownership.term.RangeHarness.NOON;
import static org.tallyring.shardserver.ownership.term.RangeHarness.RANGE;
import static org.tallyring.shardserver.ownership.term.RangeHarness.UID;
import static org.tallyring.shardserver.ownership.term.RangeHarness.batch;

import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.internal.v1.AcceptedBatches;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.shardserver.engine.TamperedSnapshot;
import org.tallyring.shardserver.journal.JournalFollower;
import org.tallyring.shardserver.journal.JournalReplay;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.journal.RangeJournals;
import org.tallyring.shardserver.journal.StoredJournal;
import org.tallyring.shardserver.ownership.term.AppliedJournal;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.ownership.term.RangeHarness;
import org.tallyring.shardserver.ownership.term.RangeSettings;
import org.tallyring.testkit.ManualScheduler;

/** Tests the verification of ranges against a replay of their journals. */
final class RangeAuditTest {

  private static final int A = 1;
  private static final int SNAPSHOT_ENTRIES = 4;

  private final RangeHarness harness = new RangeHarness();
  private final ManualScheduler scheduler = new ManualScheduler.Direct();
  private long sequence;

  private RangeHandle open() {
    harness.settings = new RangeSettings(Long.MAX_VALUE, SNAPSHOT_ENTRIES, Long.MAX_VALUE);
    return harness.open();
  }

  private void record(RangeHandle range, int entries) {
    for (int i = 0; i < entries; i++) {
      harness.submit(range, A, batch(++sequence, "key-" + sequence % 7, "always"));
      harness.settle();
    }
  }

  private RangeAudit audit(RangeJournals journals) {
    return new RangeAudit(journals, Runnable::run, scheduler, harness.meters);
  }

  private @Nullable RangeVerification found(RangeHandle range) {
    CompletableFuture<@Nullable RangeVerification> found = audit(harness.journals).verify(range);
    harness.loop.runAll();
    return found.join();
  }

  private RangeVerification verify(RangeHandle range) {
    return Objects.requireNonNull(found(range));
  }

  private double mismatchesMetered() {
    return harness.registry.get("tallyring.verify.mismatch").counter().count();
  }

  private long snapshotsStored() {
    return harness.store.record(RANGE).hasPreviousSnapshot() ? 2 : 1;
  }

  @Test
  void aWholeJournalIsReplayedFromItsBeginning() {
    RangeHandle range = open();
    record(range, 3);
    RangeVerification found = verify(range);

    assertThat(found.mismatchCount()).isZero();
    assertThat(found.from()).isEqualTo(Position.START);
    assertThat(found.upTo()).isEqualTo(new Position(1, 3));
    assertThat(found.entries()).isEqualTo(3);
    assertThat(found.keys()).isEqualTo(4);
    assertThat(mismatchesMetered()).isZero();
  }

  @Test
  void replaysFromTheOldestSnapshotAndComparesLaterOnes() {
    for (int term = 0; term < 4; term++) {
      record(open(), 30);
    }
    RangeHandle range = open();
    record(range, 2);
    assertThat(snapshotsStored()).isEqualTo(2);
    RangeVerification found = verify(range);

    assertThat(found.mismatchCount()).isZero();
    assertThat(found.from()).isNotEqualTo(Position.START);
    assertThat(found.snapshots()).isEqualTo(1);
    assertThat(found.entries()).isPositive();
    assertThat(found.upTo()).isEqualTo(new Position(5, 2));
  }

  @Test
  void verifiesARangeWithNoEntriesSinceItsSnapshot() {
    RangeHandle before = open();
    while (!harness.store.record(RANGE).hasSnapshot()) {
      record(before, 1);
    }
    RangeVerification found = verify(open());

    assertThat(found.mismatchCount()).isZero();
    assertThat(found.snapshots()).isEqualTo(1);
    assertThat(found.entries()).isEqualTo(sequence);
  }

  @Test
  void aFreshRangeHasNothingToReplay() {
    assertThat(verify(open()).entries()).isZero();
  }

  /** Changes a count without journaling it. */
  @Test
  void aCountChangedInTheLiveStateIsFound() {
    RangeHandle range = open();
    record(range, 3);
    harness.ask(range, RangeAuditTest::smuggleIn);
    RangeVerification found = verify(range);

    assertThat(found.mismatchCount()).isPositive();
    assertThat(found.mismatches())
        .allMatch(mismatch -> mismatch.snapshot().isEmpty())
        .anySatisfy(mismatch -> {
          assertThat(mismatch.difference().what()).isEqualTo("count");
          assertThat(mismatch.difference().key().toStringUtf8()).isEqualTo("always");
          assertThat(mismatch.difference().stored()).isEqualTo(4);
          assertThat(mismatch.difference().replayed()).isEqualTo(3);
        });
    assertThat(mismatchesMetered()).isEqualTo(found.mismatchCount());
  }

  private static boolean smuggleIn(org.tallyring.shardserver.engine.RangeEngine engine) {
    engine.apply(
        JournalEntry.newBuilder()
            .setBatches(
                AcceptedBatches.newBuilder()
                    .addBatches(
                        AcceptedBatch.newBuilder()
                            .setNamespaceUid(UID)
                            .setAcceptedAtMillis(NOON)
                            .setBatch(batch(1, "always").toByteString())))
            .build());
    return true;
  }

  @Test
  void detectsACorruptSnapshotBeforeAndAfterAnOwnerRestoresIt() {
    record(open(), 30);
    RangeHandle before = open();
    record(before, 9);
    long newest = harness.store.record(RANGE).getSnapshot().getEntry();
    harness.journals.tamperSnapshot(harness.store, RANGE, TamperedSnapshot::withOneMore);
    RangeVerification found = verify(before);

    assertThat(found.mismatchCount()).isOne();
    assertThat(found.mismatches().get(0).snapshot().map(Position::entry)).hasValue(newest);

    RangeVerification believed = verify(open());
    assertThat(believed.mismatchCount()).isEqualTo(2);
    assertThat(believed.mismatches())
        .extracting(mismatch -> mismatch.snapshot().isPresent())
        .containsExactly(true, false);
  }

  @Test
  void aRangeThatDoesNotServeIsNotVerified() {
    RangeHandle range = harness.newRange();

    assertThat(found(range)).isNull();
  }

  /** Journals whose reads fail a few times, as if a snapshot had deleted the data being read. */
  private final class MovingJournals implements RangeJournals {
    private int moves;

    MovingJournals(int moves) {
      this.moves = moves;
    }

    @Override
    public CompletableFuture<RangeJournal> open(
        int rangeId, String owner, JournalReplay replay, Executor executor) {
      return harness.journals.open(rangeId, owner, replay, executor);
    }

    @Override
    public JournalFollower follow(
        int rangeId, String owner, JournalReplay replay, Executor executor) {
      throw new UnsupportedOperationException("follow");
    }

    @Override
    public CompletableFuture<StoredJournal> stored(int rangeId) {
      return moves-- > 0
          ? CompletableFuture.failedFuture(new IllegalStateException("kept no more"))
          : harness.journals.stored(rangeId);
    }

    @Override
    public void close() {}
  }

  @Test
  void retriesAVerificationALimitedNumberOfTimes() throws InterruptedException {
    RangeHandle range = open();
    record(range, 3);
    RangeAudit audit = audit(new MovingJournals(4));
    CompletableFuture<@Nullable RangeVerification> found = audit.verify(range);
    for (int i = 0; i < 4; i++) {
      assertThat(found).isNotDone();
      scheduler.take().task().run();
      harness.loop.runAll();
    }
    assertThat(Objects.requireNonNull(found.join()).mismatchCount()).isZero();

    CompletableFuture<@Nullable RangeVerification> never =
        audit(new MovingJournals(5)).verify(range);
    for (int i = 0; i < 4; i++) {
      scheduler.take().task().run();
    }
    assertThatThrownBy(never::join).hasMessageContaining("kept no more");
  }

  @Test
  void oneRangeIsVerifiedAfterTheOther() {
    RangeHandle range = open();
    record(range, 3);
    RangeAudit audit = audit(harness.journals);
    CompletableFuture<@Nullable RangeVerification> first = audit.verify(range);
    CompletableFuture<@Nullable RangeVerification> second = audit.verify(range);
    harness.loop.runOne();

    assertThat(first).isCompleted();
    assertThat(second).isNotDone();
    harness.loop.runAll();
    assertThat(second).isCompleted();
  }

  @Test
  void readsAJournalUpToTheLastAppliedEntry() {
    RangeHandle range = open();
    record(range, 2);
    harness.journals.holdAcks(RANGE);
    harness.submit(range, A, batch(++sequence, "on its way"));
    CompletableFuture<@Nullable AppliedJournal> journal = audit(harness.journals).journal(range);
    harness.loop.runAll();

    assertThat(Optional.ofNullable(journal.join()).map(AppliedJournal::upTo))
        .hasValue(new Position(1, 2));
  }
}
