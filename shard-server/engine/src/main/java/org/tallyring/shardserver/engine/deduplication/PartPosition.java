package org.tallyring.shardserver.engine.deduplication;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.SnapshotSourcePosition;
import org.tallyring.proto.v1.CountedRows;
import org.tallyring.proto.v1.SourceOrigin;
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

    boolean isOf(SourceOrigin origin) {
      return rangeId == origin.getRangeId()
          && table.rangeCount() == origin.getRangeCount()
          && namespace.equals(origin.getNamespace());
    }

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

  static boolean isUndone(SnapshotSourcePosition stored) {
    return stored.hasUndo()
        && CountedPart.restore(stored.getUndo())
            .isUndoneUpTo(new RowPosition(stored.getPosition(), stored.getOrdinal()));
  }

  /** Null if the counted rows are unknown. */
  @Nullable CountedPart counted() {
    return counted;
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

  /** Whether a position has been counted for all keys. */
  public boolean hasPassed(RowPosition at) {
    return !at.isAfter(position);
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

  /**
   * Restores the position of a recovered row, or of its undo. Like the rows of a restore, recovered
   * ones cannot be undone, because deleted keys and expired event ids are not recovered.
   */
  void recover(SourceOrigin origin, RowPosition at) {
    RowPosition known =
        restoredPositions.stream()
            .filter(each -> each.isOf(origin))
            .map(RestoredPosition::position)
            .findAny()
            .orElse(position);
    if (origin.getUndone() ? known.isAfter(at) : !at.isAfter(known)) {
      return;
    }
    restoredPositions.removeIf(each -> each.isOf(origin));
    counted = null;
    if (origin.getUndone()) {
      position = RowPosition.NOTHING;
    } else {
      add(origin.getNamespace(), origin.getRangeCount(), origin.getRangeId(), at);
    }
  }

  /** Whether no key has a position. */
  boolean isEmpty() {
    return position.equals(RowPosition.NOTHING) && restoredPositions.isEmpty();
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
    add(
        stored.getNamespace(),
        stored.getRangeCount(),
        stored.getRangeId(),
        new RowPosition(stored.getPosition(), stored.getOrdinal()));
  }

  /** Adds the position of an original range, or of this one if the range count is 0. */
  private void add(String namespace, int rangeCount, int rangeId, RowPosition at) {
    if (rangeCount == 0) {
      advance(at);
    } else if (at.isAfter(position)) {
      restoredPositions.add(
          new RestoredPosition(
              namespace, new KeyHash(namespace), new RangeTable(rangeCount), rangeId, at));
    }
  }
}
