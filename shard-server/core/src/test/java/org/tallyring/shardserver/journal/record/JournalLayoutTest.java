package org.tallyring.shardserver.journal.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.journal.record.JournalLayout.NO_RETENTION;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.JournalSegment;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.internal.v1.SnapshotReference;

final class JournalLayoutTest {

  private static RangeRecord segments(long firstNumber, long... ledgerIds) {
    RangeRecord.Builder range = RangeRecord.newBuilder();
    long number = firstNumber;
    for (long ledgerId : ledgerIds) {
      range.addSegments(JournalSegment.newBuilder().setNumber(number++).setLedgerId(ledgerId));
    }
    return range.build();
  }

  private static SnapshotReference snapshot(long ledgerId, long segment, long entry) {
    return SnapshotReference.newBuilder()
        .setLedgerId(ledgerId)
        .setSegment(segment)
        .setEntry(entry)
        .build();
  }

  private static List<Long> ledgersOf(RangeRecord range) {
    return range.getSegmentsList().stream().map(JournalSegment::getLedgerId).toList();
  }

  @Test
  void firstSegmentIsNumberOneEvenInLedgerZero() {
    RangeRecord range = JournalLayout.withSegment(RangeRecord.getDefaultInstance(), 0, 0);

    assertThat(range).isEqualTo(segments(1, 0));
    assertThat(JournalLayout.withSegment(range, 0, 0)).isEqualTo(range);
    assertThat(JournalLayout.segmentNumber(range, 0)).isEqualTo(1);
  }

  @Test
  void numberingContinuesAfterASnapshotWithoutSegments() {
    RangeRecord range = RangeRecord.newBuilder().setSnapshot(snapshot(9, 4, 7)).build();

    assertThat(JournalLayout.withSegment(range, 10, 0).getSegments(0).getNumber()).isEqualTo(5);
  }

  @Test
  void theFirstSnapshotDropsNothing() {
    RangeRecord range =
        JournalLayout.withSnapshot(segments(1, 10, 11, 12), snapshot(20, 3, 5), NO_RETENTION);

    assertThat(ledgersOf(range)).containsExactly(10L, 11L, 12L);
    assertThat(range.getGarbageLedgerIdsList()).isEmpty();
  }

  @Test
  void snapshotDropsSegmentsBeforeThePreviousSnapshot() {
    RangeRecord first =
        JournalLayout.withSnapshot(segments(1, 10, 11, 12), snapshot(20, 3, 5), NO_RETENTION);
    RangeRecord second = JournalLayout.withSnapshot(first, snapshot(21, 3, 9), NO_RETENTION);
    RangeRecord third = JournalLayout.withSnapshot(second, snapshot(22, 3, 11), NO_RETENTION);

    assertThat(ledgersOf(second)).containsExactly(12L);
    assertThat(second.getGarbageLedgerIdsList()).containsExactly(10L, 11L);
    assertThat(second.getPreviousSnapshot().getLedgerId()).isEqualTo(20);
    assertThat(third.getGarbageLedgerIdsList()).containsExactly(10L, 11L, 20L);
    assertThat(JournalLayout.withSnapshot(third, snapshot(22, 3, 11), NO_RETENTION))
        .isEqualTo(third);
  }

  private static RangeRecord begunAt(long... moments) {
    RangeRecord range = RangeRecord.getDefaultInstance();
    for (int i = 0; i < moments.length; i++) {
      range = JournalLayout.withSegment(range, 10 + i, moments[i]);
    }
    return range;
  }

  @Test
  void retainsRecentSegmentsAndAllLaterOnes() {
    RangeRecord first =
        JournalLayout.withSnapshot(
            begunAt(100, 200, 300, 250, 400), snapshot(20, 5, 5), NO_RETENTION);

    assertThat(ledgersOf(JournalLayout.withSnapshot(first, snapshot(21, 5, 9), 199)))
        .containsExactly(10L, 11L, 12L, 13L, 14L);
    assertThat(ledgersOf(JournalLayout.withSnapshot(first, snapshot(21, 5, 9), 200)))
        .containsExactly(11L, 12L, 13L, 14L);
    // The clock was set back between two segments.
    assertThat(ledgersOf(JournalLayout.withSnapshot(first, snapshot(21, 5, 9), 260)))
        .containsExactly(11L, 12L, 13L, 14L);
    assertThat(ledgersOf(JournalLayout.withSnapshot(first, snapshot(21, 5, 9), 1_000)))
        .containsExactly(14L);
  }

  @Test
  void aSegmentFromTheFutureIsDatedBack() {
    assertThat(JournalLayout.begunBy(begunAt(100, 9_000, 300), 400))
        .isEqualTo(begunAt(100, 400, 300));
  }

  @Test
  void previousSnapshotReplacesALostOne() {
    SnapshotReference old = snapshot(20, 2, 5);
    SnapshotReference lost = snapshot(21, 3, 1);
    RangeRecord range =
        segments(2, 11, 12).toBuilder().setPreviousSnapshot(old).setSnapshot(lost).build();
    RangeRecord repaired = JournalLayout.withoutLostSnapshots(range, Set.of(lost));

    assertThat(repaired.getSnapshot()).isEqualTo(old);
    assertThat(repaired.hasPreviousSnapshot()).isFalse();
    assertThat(repaired.getGarbageLedgerIdsList()).isEmpty();
    assertThat(JournalLayout.withoutLostSnapshots(repaired, Set.of(lost))).isEqualTo(repaired);
  }

  @Test
  void dropsBothSnapshotsWhenBothAreLost() {
    RangeRecord range =
        segments(1, 11, 12).toBuilder()
            .setPreviousSnapshot(snapshot(20, 1, 5))
            .setSnapshot(snapshot(21, 2, 1))
            .build();
    RangeRecord repaired =
        JournalLayout.withoutLostSnapshots(range, JournalLayout.snapshots(range));

    assertThat(repaired.hasSnapshot()).isFalse();
    assertThat(repaired.hasPreviousSnapshot()).isFalse();
    assertThat(repaired.getGarbageLedgerIdsList()).isEmpty();
  }

  @Test
  void dropsOnlyTrailingEmptySegments() {
    RangeRecord range = segments(1, 10, 11, 12, 13);
    RangeRecord shorter = JournalLayout.withoutEmptyEnd(range, Set.of(10L, 12L, 13L));

    assertThat(ledgersOf(shorter)).containsExactly(10L, 11L);
    assertThat(shorter.getGarbageLedgerIdsList()).containsExactly(12L, 13L);
    assertThat(JournalLayout.withSegment(shorter, 14, 0).getSegments(2).getNumber()).isEqualTo(3);
  }

  @Test
  void retainsTheSegmentAtASnapshotPosition() {
    RangeRecord range = segments(1, 10, 11).toBuilder().setSnapshot(snapshot(20, 2, 0)).build();

    assertThat(JournalLayout.withoutEmptyEnd(range, Set.of(11L))).isEqualTo(range);
  }

  @Test
  void removesDeletedGarbageFromTheRecord() {
    RangeRecord range =
        segments(1, 10).toBuilder().addAllGarbageLedgerIds(List.of(1L, 2L, 3L)).build();

    assertThat(JournalLayout.withoutGarbage(range, List.of(3L, 1L)).getGarbageLedgerIdsList())
        .containsExactly(2L);
    assertThat(JournalLayout.refersTo(range, 2)).isTrue();
    assertThat(JournalLayout.refersTo(range, 4)).isFalse();
  }

  @Test
  void aRetainedSegmentExpiresWithoutAnotherSnapshot() {
    RangeRecord first = JournalLayout.withSnapshot(begunAt(100, 200, 300), snapshot(20, 2, 5), 0);
    RangeRecord retained = JournalLayout.withSnapshot(first, snapshot(21, 3, 9), 0);

    assertThat(JournalLayout.withoutExpiredSegments(retained, 199)).isEqualTo(retained);
    assertThat(JournalLayout.withoutExpiredSegments(retained, NO_RETENTION).getSegmentsList())
        .isEqualTo(retained.getSegmentsList().subList(1, 3));
  }
}
