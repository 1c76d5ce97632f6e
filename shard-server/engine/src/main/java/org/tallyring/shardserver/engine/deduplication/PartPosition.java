package org.tallyring.shardserver.engine.deduplication;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.SnapshotSourcePosition;
import org.tallyring.proto.v1.CountedRows;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;

/**
 * The position up to which a range has counted a source part.
 *
 * <p>After a restore, a range can hold keys of several original ranges. The position of each is
 * retained until this range has passed it.
 */
public final class PartPosition {

  private record RestoredPosition(
      String namespace, KeyHash hash, RangeTable table, int rangeId, RowPosition position) {

    boolean covers(byte[] keys, int start, int length) {
      return table.rangeOf(hash.hash(keys, start, length)) == rangeId;
    }
  }

  private RowPosition position = RowPosition.NOTHING;
  private final List<RestoredPosition> restoredPositions = new ArrayList<>(0);

  /** Null if the counted rows cannot be undone. */
  private @Nullable CountedPart counted;

  PartPosition(boolean undoable) {
    counted = undoable ? new CountedPart() : null;
  }

  /** Records a counted row. See {@link CountedPart#add}. */
  public void noteCounted(long at, long fingerprint, int deletionsBefore) {
    if (counted != null && !counted.add(at, fingerprint, deletionsBefore)) {
      counted = null;
    }
  }

  /** Marks a row as undone. Returns null if it was not counted, is already undone, or cannot be. */
  public @Nullable CountedPart undo(RowPosition at) {
    return counted != null && !at.isAfter(position) && counted.undo(at) ? counted : null;
  }

  /** Whether every counted row has been undone. */
  boolean isUndone() {
    return counted != null && counted.isUndoneUpTo(position);
  }

  void forbidUndo() {
    counted = null;
  }

  CountedRows.Builder describe(String metric) {
    CountedRows.Builder rows =
        CountedRows.newBuilder().setMetric(metric).setPosition(position.position());
    if (counted != null) {
      counted.describe(rows);
    }
    return rows;
  }

  /** The highest complete position that holds for all keys of the range. */
  long ofAllKeys() {
    return position.complete();
  }

  /** The positions of the original ranges, each of which applies to only some keys. */
  List<Long> restored() {
    return restoredPositions.stream().map(each -> each.position.complete()).toList();
  }

  /** The highest position that was counted for a key. */
  public RowPosition of(byte[] keys, int start, int length) {
    RowPosition highest = position;
    for (RestoredPosition each : restoredPositions) {
      if (each.position.isAfter(highest) && each.covers(keys, start, length)) {
        highest = each.position;
      }
    }
    return highest;
  }

  /** Whether a row of some key was counted at or after a position. */
  boolean hasReached(long at) {
    return position.position() >= at
        || restoredPositions.stream().anyMatch(each -> each.position.position() >= at);
  }

  /** Marks everything up to a position as counted. */
  public void advance(RowPosition to) {
    if (to.isAfter(position)) {
      position = to;
      if (!restoredPositions.isEmpty()) {
        restoredPositions.removeIf(each -> !each.position.isAfter(to));
      }
    }
  }

  /** The number of stored positions. */
  int size() {
    return 1 + restoredPositions.size();
  }

  /** Emits one message per position, based on {@code template}. */
  void store(SnapshotSourcePosition.Builder template, Consumer<SnapshotSourcePosition> stored) {
    if (counted != null) {
      template.setUndo(counted.stored());
    }
    stored.accept(template.setPosition(position.position()).setOrdinal(position.ordinal()).build());
    for (RestoredPosition each : restoredPositions) {
      stored.accept(
          template
              .setPosition(each.position.position())
              .setOrdinal(each.position.ordinal())
              .setRangeCount(each.table.rangeCount())
              .setRangeId(each.rangeId)
              .setNamespace(each.namespace)
              .build());
    }
  }

  void restore(SnapshotSourcePosition stored) {
    counted = stored.hasUndo() ? CountedPart.restore(stored.getUndo()) : null;
    RowPosition restored = new RowPosition(stored.getPosition(), stored.getOrdinal());
    if (stored.getRangeCount() == 0) {
      advance(restored);
    } else if (restored.isAfter(position)) {
      restoredPositions.add(
          new RestoredPosition(
              stored.getNamespace(),
              new KeyHash(stored.getNamespace()),
              new RangeTable(stored.getRangeCount()),
              stored.getRangeId(),
              restored));
    }
  }
}
