package org.tallyring.shardserver.ownership.intake;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.KeysDeleted;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.shardserver.admission.Submission;
import org.tallyring.shardserver.engine.batch.ReceivedBatch;
import org.tallyring.shardserver.engine.query.RankingFloors;
import org.tallyring.shardserver.history.InMemoryHistory;
import org.tallyring.shardserver.ownership.meter.RangeState;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.ownership.term.RangeHarness;
import org.tallyring.shardserver.ownership.term.RangeSettings;

/** Writes to namespaces whose records are in history files. */
final class PrefetchQueueTest {

  private static final int TENANTS = 3;

  private final RangeHarness harness = new RangeHarness();
  private final InMemoryHistory files = harness.journals.historyFiles();
  private final RangeHandle range;

  PrefetchQueueTest() {
    harness.settings = new RangeSettings(Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE, 1_000);
    range = harness.open();
    for (int uid = 1; uid <= TENANTS; uid++) {
      submit(uid, uid);
    }
    harness.settle();
    harness.takeAnswers();
    evict();
    maintain();
  }

  private static NamespaceDefinition tenant(int uid) {
    return RangeHarness.NAMESPACE.toBuilder().setUid(uid).setName("t" + uid).setRevision(1).build();
  }

  private void submit(int uid, long sequence) {
    RecordBatch batch =
        RangeHarness.batch(sequence, "key").toBuilder().setNamespace("t" + uid).build();
    range.submit(
        new Submission(
            RangeHarness.session(1), ReceivedBatch.of(batch), tenant(uid), harness.answers::add));
  }

  private void evict() {
    harness.ask(
        range,
        engine -> {
          engine.evictAll();
          return true;
        });
  }

  private void maintain() {
    harness.now += 2_000;
    range.term().maintain();
    harness.settle();
  }

  @Test
  void readsOverlapAndBatchesKeepTheirOrder() {
    submit(1, 4);
    submit(9, 5);
    submit(2, 6);
    submit(3, 7);
    for (int i = 0; i < 4; i++) {
      harness.loop.runOne();
    }
    assertThat(harness.acks.isIdle()).as("nothing is admitted yet").isTrue();
    files.setUnavailable(true);
    evict();
    harness.settle();

    assertThat(harness.takeAnswers())
        .containsExactly("4:APPLIED", "5:APPLIED", "6:APPLIED", "7:APPLIED");
  }

  @Test
  void anUnreadableRecordRejectsOnlyWhatNeedsIt() {
    files.setUnavailable(true);
    submit(1, 4);
    submit(3, 3);
    submit(9, 4);
    var deleted =
        range.append(
            JournalEntry.newBuilder()
                .setKeysDeleted(KeysDeleted.newBuilder().setNamespaceUid(2))
                .build(),
            engine -> true);
    var published = range.published(RankingFloors.NO_FLOORS, Set.of(1L));
    harness.settle();

    assertThat(harness.takeAnswers())
        .containsExactly("4:HISTORY_UNAVAILABLE", "3:DUPLICATE", "4:APPLIED");
    assertThat(deleted).isCompletedExceptionally();
    assertThat(published).isCompletedWithValueMatching(none -> none.covered().isEmpty());
    assertThat(range.state()).isEqualTo(RangeState.SERVING);
  }

  @Test
  void aDefinitionIsAppliedOnceItsNamespaceIsReadable() {
    files.setUnavailable(true);
    range.redefineNamespaces(List.of(tenant(1).toBuilder().setRevision(2).build()));
    harness.settle();
    assertThat(harness.<Long>ask(range, engine -> engine.reads().definitionRevision(1)))
        .isEqualTo(1);

    files.setUnavailable(false);
    maintain();

    assertThat(harness.<Long>ask(range, engine -> engine.reads().definitionRevision(1)))
        .isEqualTo(2);
  }

  @Test
  void aHandOffWaitsForAPrefetch() {
    submit(1, 4);
    var released = range.term().release();
    harness.settle();

    assertThat(harness.takeAnswers()).containsExactly("4:APPLIED");
    assertThat(released.join().orElseThrow().increments()).isEqualTo(4);
  }
}
