package org.tallyring.shardserver.journal;

import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.tallyring.proto.internal.v1.FileRegion;
import org.tallyring.proto.internal.v1.SnapshotReference;

/**
 * What a snapshot needs besides its own bytes.
 *
 * @param historyFiles the files that it names
 * @param heapBytes the heap that its state takes, approximately; 0 if unknown
 * @param erasurePending whether it covers a deletion whose data has yet to be erased
 * @param filters the event id filters in those files
 */
public record SnapshotFootprint(
    Set<Long> historyFiles, long heapBytes, boolean erasurePending, List<FileRegion> filters) {
  /** Bounds the range's record, which every shard watches. */
  private static final int MAX_LISTED_FILTERS = 64;

  /** No files, and an unknown size. */
  public static final SnapshotFootprint NONE = new SnapshotFootprint(Set.of(), 0, false);

  /** Lists no filters. */
  public SnapshotFootprint(Set<Long> historyFiles, long heapBytes, boolean erasurePending) {
    this(historyFiles, heapBytes, erasurePending, List.of());
  }

  /** Adds this to the reference of the snapshot. */
  public SnapshotReference addTo(SnapshotReference reference) {
    return reference.toBuilder()
        .addAllHistoryLedgerIds(historyFiles)
        .setHeapBytes(heapBytes)
        .setErasurePending(erasurePending)
        .addAllFilters(
            filters.stream()
                .filter(region -> historyFiles.contains(region.getFile()))
                .sorted(Comparator.comparingInt(FileRegion::getLength).reversed())
                .limit(MAX_LISTED_FILTERS)
                .toList())
        .build();
  }
}
