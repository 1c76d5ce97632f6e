package org.tallyring.shardserver.ownership.intake;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.NamespaceDeleted;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.shardserver.admission.Submission;
import org.tallyring.shardserver.admission.Verdict;
import org.tallyring.shardserver.engine.batch.ReceivedBatch;
import org.tallyring.shardserver.ownership.term.RangeHarness;

class PendingQueueTest {

  private static final int KIB = 1 << 10;
  private static final Submission SUBMISSION =
      new Submission(
          ByteString.EMPTY,
          ReceivedBatch.of(RecordBatch.getDefaultInstance()),
          RangeHarness.NAMESPACE,
          response -> {});

  private final PendingQueue queue = new PendingQueue(1 << 20);

  @Test
  void anEntryHasNoMoreThan64KiB() {
    add(batch(1, 30 * KIB), batch(2, 30 * KIB), batch(3, 5 * KIB), batch(4, 30 * KIB));

    assertThat(groups()).containsExactly(List.of(1L, 2L), List.of(3L, 4L));
  }

  @Test
  void anEntryRespectsTheJournalsSizeLimit() {
    PendingQueue small = new PendingQueue(10 * KIB);
    small.add(batch(1, 6 * KIB));
    small.add(batch(2, 6 * KIB));

    assertThat(small.nextGroup()).hasSize(1);
    assertThat(small.nextGroup()).hasSize(1);
  }

  @Test
  void anOversizedBatchGetsItsOwnEntry() {
    add(batch(1, 100 * KIB), batch(2, KIB));

    assertThat(groups()).containsExactly(List.of(1L), List.of(2L));
  }

  @Test
  void aControlEntryIsAppendedAloneAndInOrder() {
    PendingWrite.Control control = control();
    add(batch(1, KIB), control, batch(2, KIB), batch(3, KIB));

    assertThat(queue.nextGroup()).hasSize(1).doesNotContain(control);
    List<PendingWrite> alone = queue.nextGroup();
    assertThat(alone).containsExactly(control);
    assertThat(PendingQueue.entryOf(alone)).isSameAs(control.entry());
    assertThat(queue.nextGroup()).hasSize(2);
  }

  @Test
  void isWorthAppendingOnlyWhile16KiBAreQueued() {
    add(batch(1, 15 * KIB));
    assertThat(queue.isWorthwhile()).isFalse();

    add(batch(2, KIB));
    assertThat(queue.isWorthwhile()).isTrue();

    queue.nextGroup();
    assertThat(queue.isWorthwhile()).isFalse();
    assertThat(queue.isEmpty()).isTrue();
  }

  @Test
  void duplicatesNeedNoEntry() {
    assertThat(PendingQueue.entryOf(List.of(new PendingWrite.Duplicate(SUBMISSION)))).isNull();
  }

  private void add(PendingWrite... all) {
    for (PendingWrite pending : all) {
      queue.add(pending);
    }
  }

  /** The batches of each entry, by their namespace uids. */
  private List<List<Long>> groups() {
    List<List<Long>> groups = new ArrayList<>();
    while (!queue.isEmpty()) {
      JournalEntry entry = Objects.requireNonNull(PendingQueue.entryOf(queue.nextGroup()));
      groups.add(
          entry.getBatches().getBatchesList().stream()
              .map(AcceptedBatch::getNamespaceUid)
              .toList());
    }
    return groups;
  }

  private static PendingWrite batch(long number, int bytes) {
    ByteString rows = ByteString.copyFrom(new byte[bytes - PendingWrite.Batch.ENVELOPE_BYTES]);
    AcceptedBatch accepted =
        AcceptedBatch.newBuilder().setNamespaceUid(number).setBatch(rows).build();
    return new PendingWrite.Batch(new Verdict.Admit(SUBMISSION, accepted, () -> {}));
  }

  private static PendingWrite.Control control() {
    return new PendingWrite.Control(
        JournalEntry.newBuilder()
            .setNamespaceDeleted(NamespaceDeleted.newBuilder().setNamespaceUid(9))
            .build(),
        new CompletableFuture<>());
  }
}
