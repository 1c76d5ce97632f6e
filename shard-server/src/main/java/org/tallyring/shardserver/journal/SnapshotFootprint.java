package org.tallyring.shardserver.journal;

import java.util.Set;
import org.tallyring.proto.internal.v1.SnapshotReference;

/**
 * What a snapshot needs besides its own bytes.
 *
 * @param historyFiles the files that it names
 * @param heapBytes the heap that its state takes, approximately; 0 if unknown
 * @param erasurePending whether it covers a deletion whose data has yet to be erased
 */
public record SnapshotFootprint(Set<Long> historyFiles, long heapBytes, boolean erasurePending) {

  /** No files, and an unknown size. */
  public static final SnapshotFootprint NONE = new SnapshotFootprint(Set.of(), 0, false);

  /** Adds this to the reference of the snapshot. */
  public SnapshotReference addTo(SnapshotReference reference) {
    return reference.toBuilder()
        .addAllHistoryLedgerIds(historyFiles)
        .setHeapBytes(heapBytes)
        .setErasurePending(erasurePending)
        .build();
  }
}
