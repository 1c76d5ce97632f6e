package org.tallyring.shardserver.ownership.term;

import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.shardserver.journal.Position;

/**
 * Estimates each namespace's share of a range's journal and snapshots, which all namespaces have in
 * common. It knows the entries that this owner has replayed or applied. Confined to the range's
 * loop once the range serves.
 *
 * <p>When segments are deleted, all shares shrink in proportion. Exact shares would take memory for
 * each namespace in each segment.
 */
public final class DiskShares {

  private final Map<Long, long[]> byNamespace = new HashMap<>();
  private final NavigableMap<Long, long[]> bySegment = new TreeMap<>();
  private long journalBytes;
  private long snapshotBytes;

  void count(Position position, JournalEntry entry) {
    for (AcceptedBatch batch : entry.getBatches().getBatchesList()) {
      count(position, batch.getNamespaceUid(), batch.getSerializedSize());
    }
    if (entry.hasNamespaceRestored()) {
      count(position, entry.getNamespaceRestored().getNamespaceUid(), entry.getSerializedSize());
    }
  }

  private void count(Position position, long namespaceUid, int bytes) {
    byNamespace.computeIfAbsent(namespaceUid, uid -> new long[1])[0] += bytes;
    bySegment.computeIfAbsent(position.segment(), segment -> new long[1])[0] += bytes;
    journalBytes += bytes;
  }

  /** Adopts the snapshots and segments that the range retains. */
  void retain(RangeRecord range) {
    snapshotBytes = range.getSnapshot().getByteSize() + range.getPreviousSnapshot().getByteSize();
    Map<Long, long[]> deleted =
        bySegment.headMap(range.getSegmentsCount() == 0 ? 0 : range.getSegments(0).getNumber());
    if (!deleted.isEmpty()) {
      long left = journalBytes - deleted.values().stream().mapToLong(bytes -> bytes[0]).sum();
      double factor = (double) left / Math.max(1, journalBytes);
      byNamespace.values().forEach(bytes -> bytes[0] = (long) (bytes[0] * factor));
      byNamespace.values().removeIf(bytes -> bytes[0] == 0);
      journalBytes = left;
      deleted.clear();
    }
  }

  /** The bytes of a namespace's entries in the retained segments. */
  public long journalBytes(long namespaceUid) {
    long[] bytes = byNamespace.get(namespaceUid);
    return bytes == null ? 0 : bytes[0];
  }

  /** The share of the retained snapshots of a namespace that has a part of the range's heap. */
  public long snapshotBytes(long heapBytes, long rangeHeapBytes) {
    return (long) (snapshotBytes * Math.min(1, (double) heapBytes / Math.max(1, rangeHeapBytes)));
  }
}
