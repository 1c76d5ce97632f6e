package org.tallyring.shardserver.engine.deduplication;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.tallyring.proto.internal.v1.SnapshotUndo;
import org.tallyring.proto.v1.CountedRows;

/**
 * The state needed to undo the rows of one metric that a range counted from a source part. The rows
 * are not stored: a reader verifies their fingerprint and sends them again.
 */
public final class CountedPart {

  /** Bounds the state of a source that is read for years in a namespace with a key TTL. */
  private static final int MAX_MARKS = 100;

  private long rows;
  private long fingerprint;
  private RowPosition undone = RowPosition.NOTHING;

  /** The number of key deletions before the rows from each position on. Absent while it is 0. */
  private final NavigableMap<Long, Integer> deletions = new TreeMap<>();

  private int lastDeletions;

  CountedPart() {}

  static CountedPart restore(SnapshotUndo stored) {
    if (stored.getPositionsCount() != stored.getDeletionsCount()) {
      throw new IllegalArgumentException("the snapshot's source positions are incomplete");
    }
    CountedPart part = new CountedPart();
    part.rows = stored.getRows();
    part.fingerprint = stored.getFingerprint();
    part.undone = new RowPosition(stored.getUndone(), stored.getUndoneOrdinal());
    for (int i = 0; i < stored.getPositionsCount(); i++) {
      part.lastDeletions = stored.getDeletions(i);
      part.deletions.put(stored.getPositions(i), part.lastDeletions);
    }
    return part;
  }

  /**
   * Records a counted row.
   *
   * @return false if the rows can no longer be undone
   */
  boolean add(long position, long rowFingerprint, int deletionsBefore) {
    rows++;
    fingerprint += rowFingerprint;
    if (deletionsBefore != lastDeletions) {
      lastDeletions = deletionsBefore;
      deletions.put(position, deletionsBefore);
    }
    return deletions.size() <= MAX_MARKS;
  }

  /** The number of key deletions before the row at a position was counted. */
  public int deletionsBefore(long position) {
    Map.Entry<Long, Integer> mark = deletions.floorEntry(position);
    return mark == null ? 0 : mark.getValue();
  }

  /** Marks the rows up to a position as undone. Returns false if they already are. */
  boolean undo(RowPosition position) {
    boolean isNew = position.isAfter(undone);
    undone = isNew ? position : undone;
    return isNew;
  }

  boolean isUndoneUpTo(RowPosition position) {
    return !position.isAfter(undone);
  }

  boolean isBeingUndone() {
    return !undone.equals(RowPosition.NOTHING);
  }

  long rows() {
    return rows;
  }

  void describe(CountedRows.Builder description) {
    description.setRows(rows).setFingerprint(fingerprint);
  }

  SnapshotUndo stored() {
    return SnapshotUndo.newBuilder()
        .setRows(rows)
        .setFingerprint(fingerprint)
        .setUndone(undone.position())
        .setUndoneOrdinal(undone.ordinal())
        .addAllPositions(deletions.keySet())
        .addAllDeletions(deletions.values())
        .build();
  }
}
