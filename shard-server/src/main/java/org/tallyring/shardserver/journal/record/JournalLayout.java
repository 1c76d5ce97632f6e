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
 * What a range's record says of its journal, and how that changes. Pure. Every change can be made
 * again on a record that has it already.
 *
 * <p>Invariants: segment numbers are contiguous; the segments reach back to the previous snapshot
 * or further, or to the first segment ever while there is none; a ledger is a segment, a snapshot
 * or garbage, never two of them.
 */
public final class JournalLayout {

  private JournalLayout() {}

  /** The number that the next segment has. */
  public static long nextSegmentNumber(RangeRecord range) {
    int count = range.getSegmentsCount();
    return count > 0
        ? range.getSegments(count - 1).getNumber() + 1
        : range.getSnapshot().getSegment() + 1;
  }

  /**
   * With a ledger as the last segment.
   *
   * @param begunAtMillis the present time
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

  /** Without the segment in a ledger. */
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
   * Without the segments at the end that hold only a header. Otherwise a range that nobody writes
   * to would get longer with every restart. Their numbers are given again, which confuses nothing:
   * no entry and no snapshot is at a position in them.
   *
   * @param headerOnly the ledgers that a recovery found with nothing but a header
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

  /** Which moment makes {@link #withSnapshot} keep nothing that is not needed. */
  public static final long KEEP_NOTHING = Long.MAX_VALUE;

  /**
   * With a newest snapshot. The one that was newest becomes the previous one, and the segments that
   * end before it become garbage, as do the previous one before and the history files that neither
   * remaining snapshot names.
   *
   * @param keepFromMillis what ended later than this stays, with everything after it; {@link
   *     #KEEP_NOTHING} if only what is needed does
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
   * With the segments that end before the previous snapshot as garbage.
   *
   * @param keepFromMillis as for {@link #withSnapshot}
   */
  public static RangeRecord withoutExpiredSegments(RangeRecord range, long keepFromMillis) {
    RangeRecord.Builder changed = range.toBuilder().clearSegments();
    List<JournalSegment> segments = range.getSegmentsList();
    int first = 0;
    while (first < segments.size()
        && segments.get(first).getNumber() < range.getPreviousSnapshot().getSegment()
        && (first + 1 == segments.size()
            || segments.get(first + 1).getBegunAtMillis() <= keepFromMillis)) {
      changed.addGarbageLedgerIds(segments.get(first).getLedgerId());
      first++;
    }
    return changed.addAllSegments(segments.subList(first, segments.size())).build();
  }

  /** With a history file or snapshot that is about to be written, so that it is never orphaned. */
  public static RangeRecord withPendingLedger(RangeRecord range, long ledgerId) {
    return refersTo(range, ledgerId)
        ? range
        : range.toBuilder().addPendingHistoryLedgerIds(ledgerId).build();
  }

  /** With the pending ledgers as garbage, except for the history files that the state needs. */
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

  /** The history files that the snapshots name. */
  public static Set<Long> historyFiles(RangeRecordOrBuilder range) {
    Set<Long> files = new HashSet<>(range.getSnapshot().getHistoryLedgerIdsList());
    files.addAll(range.getPreviousSnapshot().getHistoryLedgerIdsList());
    return files;
  }

  /**
   * Without snapshots that are lost. The segments still reach back to the one before them, or to
   * the beginning, so nothing depends on them. Their ledgers do not become garbage: what says that
   * one is gone may have been out of date.
   */
  public static RangeRecord withoutLostSnapshots(
      RangeRecord range, Collection<SnapshotReference> lost) {
    List<SnapshotReference> kept = snapshots(range);
    if (!kept.removeAll(lost)) {
      return range;
    }
    RangeRecord.Builder changed = range.toBuilder().clearSnapshot().clearPreviousSnapshot();
    if (!kept.isEmpty()) {
      changed.setSnapshot(kept.get(0));
    }
    return changed.build();
  }

  /** Without garbage that is deleted. */
  public static RangeRecord withoutGarbage(RangeRecord range, Collection<Long> deleted) {
    List<Long> rest = new ArrayList<>(range.getGarbageLedgerIdsList());
    return rest.removeAll(deleted)
        ? range.toBuilder().clearGarbageLedgerIds().addAllGarbageLedgerIds(rest).build()
        : range;
  }

  /** Whether a ledger is named in the record. */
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

  /** The place before the first entry that is kept. */
  public static Position beginning(RangeRecord range) {
    if (range.getSegmentsCount() == 0) {
      return snapshotPosition(range);
    }
    long first = range.getSegments(0).getNumber();
    return first == 1 ? Position.START : new Position(first, -1);
  }

  /** The place up to which the newest snapshot reaches. */
  public static Position snapshotPosition(RangeRecord range) {
    return range.hasSnapshot() ? position(range.getSnapshot()) : Position.START;
  }

  /** The place up to which a snapshot reaches. */
  public static Position position(SnapshotReference snapshot) {
    return new Position(snapshot.getSegment(), snapshot.getEntry(), snapshot.getPart());
  }

  /** Whether a shared ledger may have entries that the last segment lacks. */
  public static boolean hasSharedTail(RangeRecord range) {
    return range.getSharedLedger().getInUse();
  }

  /** With the shared ledger's entries in the segments; the ledger can go when no range needs it. */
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

  /** Without shared ledgers that are gone. */
  public static RangeRecord withoutLeftShared(RangeRecord range, Collection<Long> deleted) {
    List<Long> rest = new ArrayList<>(range.getLeftSharedLedgerIdsList());
    return rest.removeAll(deleted)
        ? range.toBuilder().clearLeftSharedLedgerIds().addAllLeftSharedLedgerIds(rest).build()
        : range;
  }
}
