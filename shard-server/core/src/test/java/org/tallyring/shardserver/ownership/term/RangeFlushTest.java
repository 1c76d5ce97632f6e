package org.tallyring.shardserver.ownership.term;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.NamespaceRestored;
import org.tallyring.proto.internal.v1.SetRangeAttributesRequest;
import org.tallyring.proto.internal.v1.SnapshotReference;
import org.tallyring.proto.v1.AttributeValue;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.SetAttributesResponse;
import org.tallyring.shardserver.admission.Submission;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.batch.ReceivedBatch;
import org.tallyring.shardserver.history.InMemoryHistory;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.shardserver.journal.record.JournalLayout;
import org.tallyring.shardserver.ownership.RangeAudit;
import org.tallyring.shardserver.ownership.RangeVerification;
import org.tallyring.shardserver.ownership.meter.RangeState;
import org.tallyring.testkit.ManualScheduler;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/** A range that flushes after every batch with an event id. */
final class RangeFlushTest {

  private static final long HOUR = 3_600_000;
  private static final Interval FIRST_HOUR = Interval.window(WindowLevel.HOUR, RangeHarness.NOON);

  private final RangeHarness harness = new RangeHarness();
  private final InMemoryHistory files = harness.journals.historyFiles();

  RangeFlushTest() {
    harness.settings = new RangeSettings(Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE, 16);
  }

  private static RecordBatch event(int id) {
    ByteString bytes = ByteString.copyFromUtf8("id-" + id);
    return RangeHarness.batch(0, "lamp").toBuilder()
        .setEventIds(bytes)
        .addEventIdLengths(bytes.size())
        .build();
  }

  private List<String> send(RangeHandle range, RecordBatch batch) {
    harness.submit(range, 0, batch);
    harness.settle();
    return harness.takeAnswers();
  }

  private void sendEvents(RangeHandle range, int first, int last) {
    for (int id = first; id <= last; id++) {
      assertThat(send(range, event(id))).containsExactly("0:APPLIED");
    }
  }

  @Test
  void aRangeStaysInItsFormatUntilTheClusterSwitchesAndNeverReturns() {
    harness.journals.allowFormat(StorageFormat.OLDEST_WRITTEN);
    RangeHandle range = harness.open();
    sendEvents(range, 1, 1);
    assertThat(harness.<Integer>ask(range, engine -> engine.history().format()))
        .isEqualTo(StorageFormat.OLDEST_WRITTEN);

    harness.journals.allowFormat(StorageFormat.LATEST);
    sendEvents(range, 2, 2);
    harness.journals.allowFormat(StorageFormat.OLDEST_WRITTEN);

    assertThat(harness.<Integer>ask(harness.open(), engine -> engine.history().format()))
        .isEqualTo(StorageFormat.LATEST);
  }

  /** A shard of 0.10.0 stores a definition with attributes in any format. */
  @Test
  void aRangeJournalsNoAttributesUntilTheClusterSwitches() {
    SetRangeAttributesRequest.Builder request =
        SetRangeAttributesRequest.newBuilder()
            .setNamespace(RangeHarness.NAMESPACE.toBuilder().setRevision(1).addAttributes("color"));
    request
        .addUpdatesBuilder()
        .setKey(ByteString.copyFromUtf8("lamp"))
        .putAttributes("color", AttributeValue.newBuilder().addValues("red").build());
    harness.journals.allowFormat(StorageFormat.OLDEST_WRITTEN);
    RangeHandle range = harness.open();
    harness.submit(range, 0, event(1), request.getNamespace());
    harness.settle();
    int entries = harness.entries();

    var early = range.setAttributes(request.build());
    harness.settle();

    assertThat(early).isCompletedWithValue(null);
    assertThat(harness.entries()).isEqualTo(entries);
    assertThat(harness.<Integer>ask(range, engine -> engine.history().format()))
        .isEqualTo(StorageFormat.OLDEST_WRITTEN);

    harness.journals.allowFormat(StorageFormat.LATEST);
    var retried = range.setAttributes(request.build());
    harness.settle();

    assertThat(retried)
        .isCompletedWithValue(SetAttributesResponse.newBuilder().setApplied(1).build());
    assertThat(harness.<Integer>ask(harness.open(), engine -> engine.history().format()))
        .isEqualTo(StorageFormat.LATEST);
  }

  @Test
  void aRangeOfFormat2SwitchesWithItsFirstNewEntry() {
    // As an earlier release wrote it.
    harness.journals.allowFormat(StorageFormat.INITIAL);
    sendEvents(harness.open(), 1, 3);
    harness.journals.allowFormat(StorageFormat.OLDEST_WRITTEN);
    RangeHandle range = harness.open();
    assertThat(harness.<Integer>ask(range, engine -> engine.history().format()))
        .isEqualTo(StorageFormat.INITIAL);
    assertThat(files.files()).isEmpty();

    sendEvents(range, 4, 4);

    assertThat(files.files()).hasSize(1);
  }

  @Test
  void theNextOwnerKnowsFlushedIdsAndUnnamedFilesAreDeleted() {
    sendEvents(harness.open(), 1, 20);

    RangeHandle next = harness.open();
    sendEvents(next, 1, 21);

    assertThat(harness.count(next, "lamp")).isEqualTo(21);
    assertThat(send(next, event(1).toBuilder().addDeltas(2).build()))
        .containsExactly("0:EVENT_ID_CONFLICT");
    assertThat(files.files())
        .as("2 merged runs and 5 others")
        .hasSize(7)
        .isEqualTo(JournalLayout.historyFiles(harness.store.record(RangeHarness.RANGE)));
  }

  @Test
  void manyDuplicatesOfFlushedIdsCauseOneSnapshot() {
    sendEvents(harness.open(), 1, 64);
    harness.settings = RangeSettings.DEFAULT;
    RangeHandle range = harness.open();

    sendEvents(range, 1, 63);
    assertThat(takesSnapshot(range)).isFalse();
    sendEvents(range, 64, 64);
    assertThat(takesSnapshot(range)).isTrue();
    sendEvents(range, 1, 1);
    assertThat(takesSnapshot(range)).isFalse();
  }

  private boolean takesSnapshot(RangeHandle range) {
    SnapshotReference before = harness.store.record(RangeHarness.RANGE).getSnapshot();
    harness.now += 15_000;
    range.term().maintain();
    harness.settle();
    return !harness.store.record(RangeHarness.RANGE).getSnapshot().equals(before);
  }

  @Test
  void aFailedReadRejectsTheBatchAndFailsTheQuery() {
    RangeHandle range = harness.open();
    sendEvents(range, 1, 1);
    harness.now += HOUR + HOUR / 2;
    sendEvents(range, 2, 2);
    files.setUnavailable(true);

    assertThat(send(range, event(2))).containsExactly("0:HISTORY_UNAVAILABLE");
    assertThatThrownBy(() -> countOfFirstHour(range))
        .hasMessageContaining("UNAVAILABLE: history file");

    files.setUnavailable(false);
    sendEvents(range, 2, 2);
    assertThat(countOfFirstHour(range)).isOne();
    assertThat(harness.count(range, "lamp")).isEqualTo(2);
    assertThat(harness.lost).isEmpty();
  }

  private @Nullable Long countOfFirstHour(RangeHandle range) {
    byte[] key = "lamp".getBytes(StandardCharsets.UTF_8);
    return harness.ask(
        range, engine -> engine.reads().count(RangeHarness.UID, "clicks", FIRST_HOUR, key));
  }

  @Test
  void writesWaitWhileFlushesFailAndResumeAfterwards() {
    RangeHandle range = harness.open();
    files.setUnavailable(true);
    sendEvents(range, 1, 2);
    assertThat(send(range, event(3))).containsExactly("0:OVERLOADED");

    files.setUnavailable(false);
    harness.now += 10_000;
    assertThat(send(range, event(3)))
        .as("it starts the failed flush again")
        .containsExactly("0:OVERLOADED");
    sendEvents(range, 1, 3);

    assertThat(harness.count(range, "lamp")).isEqualTo(3);
  }

  @Test
  void aFailedFlushLeavesNoLedgerAndIsRetriedWithoutAWrite() {
    RangeHandle range = harness.open();
    files.setUnavailable(true);
    sendEvents(range, 1, 1);
    assertThat(harness.store.record(RangeHarness.RANGE).getPendingHistoryLedgerIdsList()).isEmpty();
    assertThat(harness.store.record(RangeHarness.RANGE).getGarbageLedgerIdsList()).isEmpty();

    files.setUnavailable(false);
    harness.now += 10_000;
    range.term().maintain();
    harness.settle();

    assertThat(files.files()).hasSize(1);
  }

  @Test
  void aRestoreWaitsForTheFlush() {
    RangeHandle range = harness.open();
    assertThat(harness.snapshotThrottle.take()).as("another range's").isTrue();
    sendEvents(range, 1, 1);

    assertThat(stage(range)).isCompletedExceptionally();

    harness.snapshotThrottle.pass();
    harness.settle();
    assertThat(stage(range)).isCompletedWithValue(1L);
  }

  private CompletableFuture<@Nullable Long> stage(RangeHandle range) {
    NamespaceRestored.Builder piece =
        NamespaceRestored.newBuilder().setNamespaceUid(99).setSequence(1);
    CompletableFuture<@Nullable Long> staged =
        range.append(
            JournalEntry.newBuilder().setNamespaceRestored(piece).build(),
            engine -> engine.reads().restoredUpTo(99));
    harness.settle();
    return staged;
  }

  @Test
  void aVerificationPinsItsFilesUntilItEnds() {
    RangeHandle range = harness.open();
    sendEvents(range, 1, 3);
    ManualScheduler scanner = new ManualScheduler();
    CompletableFuture<@Nullable RangeVerification> verified =
        new RangeAudit(harness.journals, scanner, new ManualScheduler.Direct(), harness.meters)
            .verify(range);
    harness.settle();
    sendEvents(range, 4, 12);

    scanner.runAll();

    assertThat(verified)
        .isCompletedWithValueMatching(result -> result != null && result.mismatchCount() == 0);
    range.term().maintain();
    harness.settle();
    assertThat(files.files())
        .isEqualTo(JournalLayout.historyFiles(harness.store.record(RangeHarness.RANGE)));
  }

  @Test
  void aFullRangeGetsTheNextTurnWithoutAnotherWrite() {
    RangeHandle range = harness.open();
    assertThat(harness.snapshotThrottle.take()).as("another range's").isTrue();
    sendEvents(range, 1, 1);
    assertThat(send(range, event(2))).containsExactly("0:OVERLOADED");

    var _ =
        harness.snapshotThrottle.write(
            () -> new RangeEngine(RangeHarness.RANGE).snapshots().capture(1 << 20));
    assertThat(harness.snapshotThrottle.take()).as("a range that came later").isFalse();
    harness.settle();

    assertThat(files.files()).hasSize(1);
    sendEvents(range, 2, 2);
  }

  @Test
  void aRangeThatWasReleasedWhileItWaitedPassesItsTurnOn() {
    RangeHandle range = harness.open();
    assertThat(harness.snapshotThrottle.take()).as("another range's").isTrue();
    sendEvents(range, 1, 1);
    var unusedRelease = range.term().release();
    harness.settle();
    RangeHandle next = harness.open();

    var _ =
        harness.snapshotThrottle.write(
            () -> new RangeEngine(RangeHarness.RANGE).snapshots().capture(1 << 20));
    harness.settle();

    sendEvents(next, 2, 4);
    assertThat(harness.count(next, "lamp")).isEqualTo(4);
  }

  @Test
  void aFollowerWhoseFilesWereDeletedDoesNotServe() {
    RangeHandle owner = harness.open();
    sendEvents(owner, 1, 2);
    RangeHandle follower = harness.newRange();
    follower.term().follow(harness.journals);
    var unusedAdvance = follower.term().advance();
    harness.settle();
    sendEvents(owner, 3, 12);

    var unusedTake = follower.term().take(Optional.empty());
    harness.settle();

    assertThat(follower.state()).isEqualTo(RangeState.LOST);
    RangeHandle next = harness.open();
    sendEvents(next, 1, 12);
    assertThat(harness.count(next, "lamp")).isEqualTo(12);
  }

  @Test
  void batchesKeepTheirOrderBehindALookup() {
    RangeHandle range = harness.open();
    sendEvents(range, 1, 1);

    for (RecordBatch batch :
        List.of(event(2).toBuilder().setSequence(1).build(), RangeHarness.batch(2, "lamp"))) {
      range.submit(
          new Submission(
              RangeHarness.session(1),
              ReceivedBatch.of(batch),
              RangeHarness.NAMESPACE,
              harness.answers::add));
    }
    harness.settle();

    assertThat(harness.takeAnswers()).containsExactly("1:APPLIED", "2:APPLIED");
  }

  @Test
  void aDeletionWaitsForTheFlush() {
    RangeHandle range = harness.open();
    assertThat(harness.snapshotThrottle.take()).as("another range's").isTrue();
    sendEvents(range, 1, 1);
    JournalEntry.Builder deletion = JournalEntry.newBuilder();
    deletion
        .getKeysDeletedBuilder()
        .setNamespaceUid(RangeHarness.UID)
        .addKeys(ByteString.copyFromUtf8("lamp"));

    CompletableFuture<@Nullable Long> early =
        range.append(deletion.build(), RangeEngine::deletions);
    harness.settle();
    harness.snapshotThrottle.pass();
    harness.settle();
    CompletableFuture<@Nullable Long> retry =
        range.append(deletion.build(), RangeEngine::deletions);
    harness.settle();

    assertThat(early).isCompletedExceptionally();
    assertThat(retry).isCompletedWithValue(1L);
  }
}
