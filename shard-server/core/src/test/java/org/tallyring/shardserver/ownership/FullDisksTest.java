package org.tallyring.shardserver.ownership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.ownership.term.RangeHarness.RANGE;
import static org.tallyring.shardserver.ownership.term.RangeHarness.UID;

import io.grpc.Status.Code;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.shardserver.disk.DiskShortage;
import org.tallyring.shardserver.disk.DiskSpace;
import org.tallyring.shardserver.disk.SnapshotRoom;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.ownership.term.RangeHarness;

/** A range on bookies with 400 MiB, and so a reserve of 100 MiB. */
final class FullDisksTest {

  private final RangeHarness harness = new RangeHarness();
  private final RangeHandle range = harness.open();

  private void fill(long freeMib) {
    harness.shortage =
        Optional.of(
            new DiskShortage(
                List.of("a"), new DiskSpace(freeMib << 20, 400 << 20), new SnapshotRoom()));
  }

  private List<String> write(int sequence) {
    harness.submit(range, 1, RangeHarness.batch(sequence, "lamp"));
    harness.settle();
    return harness.takeAnswers();
  }

  /** Writes about 500 kB to the journal, and one key to the state. */
  private void growJournal() {
    String[] keys = Collections.nCopies(1_000, "k".repeat(500)).toArray(String[]::new);
    harness.submit(range, 0, RangeHarness.batch(0, keys));
    harness.settle();
    assertThat(range.diskShares().journalBytes(UID)).isBetween(500_000L, 510_000L);
  }

  private RangeRecord after30Seconds() {
    for (int tick = 0; tick < 3; tick++) {
      harness.now += 10_000;
      range.term().maintain();
      harness.settle();
    }
    return harness.store.record(RANGE);
  }

  @Test
  void rejectsNewBatchesButAcknowledgesRetries() {
    assertThat(write(1)).containsExactly("1:APPLIED");
    fill(90);
    assertThat(write(1)).containsExactly("1:DUPLICATE");
    assertThat(write(2)).containsExactly("2:DISK_FULL");

    harness.shortage = Optional.empty();
    assertThat(write(2)).containsExactly("2:APPLIED");
    assertThat(harness.count(range, "lamp")).isEqualTo(2);
  }

  @Test
  void aBatchInDoubtGetsARetryableStatus() {
    fill(90);
    harness.submit(range, 1, RangeHarness.batch(1, "lamp"));
    harness.submit(
        range, 2, RangeHarness.batch(1, "lamp").toBuilder().setRejectionIsFinal(true).build());
    harness.settle();

    assertThat(harness.answers)
        .map(response -> response.getError().getCode())
        .containsExactly(Code.RESOURCE_EXHAUSTED.value(), Code.UNAVAILABLE.value());
  }

  @Test
  void aRangeThatCannotOpenNamesTheCause() {
    fill(0);
    harness.submit(harness.newRange(), 1, RangeHarness.batch(1, "lamp"));
    assertThat(harness.takeAnswers()).containsExactly("1:DISK_FULL");
  }

  @Test
  void trimsALargeJournalOnceAndLeavesHalfOfTheReserve() {
    growJournal();
    assertThat(after30Seconds().hasSnapshot()).isFalse();
    fill(40);
    assertThat(after30Seconds().hasSnapshot()).isFalse();

    fill(90);
    RangeRecord trimmed = after30Seconds();
    assertThat(trimmed.getSegments(0).getNumber()).isEqualTo(2);
    assertThat(range.diskShares().journalBytes(UID)).isZero();
    assertThat(after30Seconds()).isEqualTo(trimmed);
  }

  @Test
  void erasesADeletionAtOnceIfItsSnapshotsFit() {
    growJournal();
    fill(1);
    range.deleteNamespace(UID, false);
    harness.settle();
    assertThat(after30Seconds().hasSnapshot()).isFalse();

    fill(5);
    assertThat(after30Seconds().getSegments(0).getNumber()).isEqualTo(2);
  }

  @Test
  void erasesAfterANewDefinitionThatPrecededTheShortage() {
    harness.submit(
        range,
        0,
        RangeHarness.batch(0, "lamp"),
        RangeHarness.NAMESPACE.toBuilder().setRevision(1).build());
    harness.settle();
    fill(5);
    assertThat(after30Seconds().hasSnapshot()).isFalse();

    harness.shortage = Optional.empty();
    range.redefineNamespaces(List.of(RangeHarness.NAMESPACE.toBuilder().setRevision(2).build()));
    harness.settle();
    assertThat(after30Seconds().hasSnapshot()).isFalse();
    fill(5);
    assertThat(after30Seconds().hasPreviousSnapshot()).isTrue();
  }
}
