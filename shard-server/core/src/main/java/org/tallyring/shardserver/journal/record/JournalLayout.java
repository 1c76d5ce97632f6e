package org.tallyring.shardserver.journal.record;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.tallyring.proto.internal.v1.JournalSegment;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.internal.v1.RangeRecordOrBuilder;
import org.tallyring.proto.internal.v1.SnapshotReference;
import org.tallyring.shardserver.journal.Position;

/**
 * Pure functions that query and update the journal layout in a range record. Every update is
 * idempotent.
 *
 * <p>Invariants: segment numbers are contiguous; the segments reach back at least to the previous
 * snapshot, or to segment 1 if there is none; a ledger is only one of segment, snapshot or garbage.
 */
public final class JournalLayout {

  private JournalLayout() {}

  public static long nextSegmentNumber(RangeRecord range) {
    int count = range.getSegmentsCount();
    return count > 0
        ? range.getSegments(count - 1).getNumber() + 1
        : range.getSnapshot().getSegment() + 1;
  }

  /**
   * Appends a ledger as the last segment.
   *
   * @param begunAtMillis the current time
   */
  public static RangeRecord withSegment(RangeRecord range, long ledgerId, long begunAtMillis) {
    if (refersTo(range, ledgerId)) {
      return range;
    }
    return range.toBuilder()
        .addSegments(
            JournalSegment.newBuilder()
                .setNumber(nextSegmentNumber(range))
                .setLedgerId(ledgerId)
                .setBegunAtMillis(begunAtMillis))
        .build();
  }

  /** Removes the segment stored in a ledger. */
  public static RangeRecord withoutSegment(RangeRecord range, long ledgerId) {
    return range.toBuilder()
        .clearSegments()
        .addAllSegments(
            range.getSegmentsList().stream().filter(s -> s.getLedgerId() != ledgerId).toList())
        .build();
  }

  /** The number of the segment in a ledger. */
  public static long segmentNumber(RangeRecord range, long ledgerId) {
    return range.getSegmentsList().stream()
        .filter(segment -> segment.getLedgerId() == ledgerId)
        .mapToLong(JournalSegment::getNumber)
        .findFirst()
        .orElseThrow();
  }

  /**
   * Marks trailing header-only segments as garbage, so that an idle range does not grow with every
   * restart. Reusing their numbers is safe, because no entry or snapshot has a position in them.
   *
   * @param headerOnly the ledgers in which recovery found only a header
   */
  public static RangeRecord withoutEmptyEnd(RangeRecord range, Collection<Long> headerOnly) {
    int end = range.getSegmentsCount();
    while (end > 0
        && headerOnly.contains(range.getSegments(end - 1).getLedgerId())
        && range.getSegments(end - 1).getNumber() > range.getSnapshot().getSegment()) {
      end--;
    }
    if (end == range.getSegmentsCount()) {
      return range;
    }
    List<JournalSegment> segments = range.getSegmentsList();
    RangeRecord.Builder changed =
        range.toBuilder().clearSegments().addAllSegments(segments.subList(0, end));
    segments.subList(end, segments.size()).stream()
        .map(JournalSegment::getLedgerId)
        .forEach(changed::addGarbageLedgerIds);
    return changed.build();
  }

  /** The retention cutoff that makes {@link #withSnapshot} retain only required segments. */
  public static final long NO_RETENTION = Long.MAX_VALUE;

  /**
   * Adds a snapshot and demotes the newest one to previous. Marks as garbage the segments that end
   * before it, the old previous snapshot, and history files that neither remaining snapshot
   * references.
   *
   * @param keepFromMillis the retention cutoff: a segment that ended later is retained, as are all
   *     after it; {@link #NO_RETENTION} for no extra retention
   */
  public static RangeRecord withSnapshot(
      RangeRecord range, SnapshotReference snapshot, long keepFromMillis) {
    if (snapshots(range).stream()
        .anyMatch(named -> named.getLedgerId() == snapshot.getLedgerId())) {
      return range;
    }
    RangeRecord.Builder changed = range.toBuilder().setSnapshot(snapshot);
    if (range.hasPreviousSnapshot()) {
      changed.addGarbageLedgerIds(range.getPreviousSnapshot().getLedgerId());
    }
    if (range.hasSnapshot()) {
      changed.setPreviousSnapshot(range.getSnapshot());
    }
    Set<Long> unnamed = new TreeSet<>(historyFiles(range));
    unnamed.addAll(range.getPendingHistoryLedgerIdsList());
    unnamed.removeAll(historyFiles(changed));
    unnamed.remove(snapshot.getLedgerId());
    return withoutExpiredSegments(changed.build(), keepFromMillis).toBuilder()
        .clearPendingHistoryLedgerIds()
        .addAllGarbageLedgerIds(unnamed)
        .build();
  }

  /**
   * Marks the segments that end before the previous snapshot as garbage, unless they are held.
   *
   * @param keepFromMillis as for {@link #withSnapshot}
   */
  public static RangeRecord withoutExpiredSegments(RangeRecord range, long keepFromMillis) {
    RangeRecord.Builder changed = range.toBuilder().clearSegments();
    List<JournalSegment> segments = range.getSegmentsList();
    int first = 0;
    while (first < segments.size()
        && segments.get(first).getNumber()
            < Math.min(range.getPreviousSnapshot().getSegment(), JournalHolds.firstSegment(range))
        && (first + 1 == segments.size()
            || segments.get(first + 1).getBegunAtMillis() <= keepFromMillis)) {
      changed.addGarbageLedgerIds(segments.get(first).getLedgerId());
      first++;
    }
    return changed.addAllSegments(segments.subList(first, segments.size())).build();
  }

  /**
   * Limits the start times of the segments. One from a wrong clock would retain all later segments.
   */
  public static RangeRecord begunBy(RangeRecord range, long millis) {
    RangeRecord.Builder changed = range.toBuilder();
    changed
        .getSegmentsBuilderList()
        .forEach(segment -> segment.setBegunAtMillis(Math.min(segment.getBegunAtMillis(), millis)));
    return changed.build();
  }

  /** Records a history file or snapshot before it is written, so that it is never orphaned. */
  public static RangeRecord withPendingLedger(RangeRecord range, long ledgerId) {
    return refersTo(range, ledgerId)
        ? range
        : range.toBuilder().addPendingHistoryLedgerIds(ledgerId).build();
  }

  /** Marks the pending ledgers as garbage, except for the history files that the state needs. */
  public static RangeRecord withoutPendingLedgers(RangeRecord range, Set<Long> needed) {
    RangeRecord.Builder changed = range.toBuilder().clearPendingHistoryLedgerIds();
    for (long ledgerId : range.getPendingHistoryLedgerIdsList()) {
      if (needed.contains(ledgerId)) {
        changed.addPendingHistoryLedgerIds(ledgerId);
      } else {
        changed.addGarbageLedgerIds(ledgerId);
      }
    }
    return changed.build();
  }

  /** The history files that the snapshots reference. */
  public static Set<Long> historyFiles(RangeRecordOrBuilder range) {
    Set<Long> files = new HashSet<>(range.getSnapshot().getHistoryLedgerIdsList());
    files.addAll(range.getPreviousSnapshot().getHistoryLedgerIdsList());
    return files;
  }

  /**
   * Removes lost snapshots. Nothing depends on them, because the segments reach back to the
   * snapshot before or to the start. Their ledgers are not marked as garbage, because the report of
   * the loss may have been stale.
   */
  public static RangeRecord withoutLostSnapshots(
      RangeRecord range, Collection<SnapshotReference> lost) {
    List<SnapshotReference> remaining = snapshots(range);
    if (!remaining.removeAll(lost)) {
      return range;
    }
    RangeRecord.Builder changed = range.toBuilder().clearSnapshot().clearPreviousSnapshot();
    if (!remaining.isEmpty()) {
      changed.setSnapshot(remaining.get(0));
    }
    return changed.build();
  }

  /** Removes deleted ledgers from the garbage list. */
  public static RangeRecord withoutGarbage(RangeRecord range, Collection<Long> deleted) {
    List<Long> rest = new ArrayList<>(range.getGarbageLedgerIdsList());
    return rest.removeAll(deleted)
        ? range.toBuilder().clearGarbageLedgerIds().addAllGarbageLedgerIds(rest).build()
        : range;
  }

  /** Whether the record references a ledger, not counting shared ledgers. */
  public static boolean refersTo(RangeRecord range, long ledgerId) {
    return range.getSegmentsList().stream().anyMatch(s -> s.getLedgerId() == ledgerId)
        || (range.hasSnapshot() && range.getSnapshot().getLedgerId() == ledgerId)
        || (range.hasPreviousSnapshot() && range.getPreviousSnapshot().getLedgerId() == ledgerId)
        || historyFiles(range).contains(ledgerId)
        || range.getPendingHistoryLedgerIdsList().contains(ledgerId)
        || range.getGarbageLedgerIdsList().contains(ledgerId);
  }

  /** The snapshots, newest first. */
  public static List<SnapshotReference> snapshots(RangeRecord range) {
    List<SnapshotReference> snapshots = new ArrayList<>();
    if (range.hasSnapshot()) {
      snapshots.add(range.getSnapshot());
    }
    if (range.hasPreviousSnapshot()) {
      snapshots.add(range.getPreviousSnapshot());
    }
    return snapshots;
  }

  /** The position before the first retained entry. */
  public static Position beginning(RangeRecord range) {
    if (range.getSegmentsCount() == 0) {
      return snapshotPosition(range);
    }
    long first = range.getSegments(0).getNumber();
    return first == 1 ? Position.START : new Position(first, -1);
  }

  /** When the first retained segment began; 0 if no segment was dropped. */
  public static long beginningMillis(RangeRecord range) {
    return range.getSegmentsCount() == 0 || beginning(range).equals(Position.START)
        ? 0
        : Math.max(1, range.getSegments(0).getBegunAtMillis());
  }

  /** The last position that the newest snapshot covers. */
  public static Position snapshotPosition(RangeRecord range) {
    return range.hasSnapshot() ? position(range.getSnapshot()) : Position.START;
  }

  /**
   * The heap that a snapshot's state needs. Storage formats 1 and 2 do not record it. Old states
   * take 0.7 times their stored size. Young ones take more, which the check after the restore
   * detects.
   */
  public static long heapBytes(SnapshotReference snapshot) {
    return snapshot.getHeapBytes() > 0 ? snapshot.getHeapBytes() : snapshot.getByteSize();
  }

  /** The last position that a snapshot covers. */
  public static Position position(SnapshotReference snapshot) {
    return new Position(snapshot.getSegment(), snapshot.getEntry(), snapshot.getPart());
  }

  /** Whether a shared ledger may have entries that the last segment lacks. */
  public static boolean hasSharedTail(RangeRecord range) {
    return range.getSharedLedger().getInUse();
  }

  /**
   * Clears the shared ledger once its entries are in the segments. If it was in use, lists it for
   * deletion when no range needs it.
   */
  public static RangeRecord withoutSharedTail(RangeRecord range) {
    if (!range.hasSharedLedger()) {
      return range;
    }
    RangeRecord.Builder changed = range.toBuilder().clearSharedLedger();
    if (range.getSharedLedger().getInUse()) {
      changed.addLeftSharedLedgerIds(range.getSharedLedger().getLedgerId());
    }
    return changed.build();
  }

  /** Removes deleted shared ledgers from the record. */
  public static RangeRecord withoutLeftShared(RangeRecord range, Collection<Long> deleted) {
    List<Long> rest = new ArrayList<>(range.getLeftSharedLedgerIdsList());
    return rest.removeAll(deleted)
        ? range.toBuilder().clearLeftSharedLedgerIds().addAllLeftSharedLedgerIds(rest).build()
        : range;
  }
}
