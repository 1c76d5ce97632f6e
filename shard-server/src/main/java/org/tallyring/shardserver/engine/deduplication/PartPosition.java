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
 * Up to where a range has counted a part of a source.
 *
 * <p>After a restore, a range has keys of several earlier ranges. Each of those had its own
 * position, which is kept until this range has passed it.
 */
public final class PartPosition {

  private record Earlier(
      String namespace, KeyHash hash, RangeTable table, int rangeId, long position) {

    boolean covers(byte[] keys, int start, int length) {
      return table.rangeOf(hash.hash(keys, start, length)) == rangeId;
    }
  }

  private long position = SourcePositions.NOTHING;
  private final List<Earlier> earlier = new ArrayList<>(0);

  /** Null if the counted rows cannot be taken back. */
  private @Nullable CountedPart counted;

  PartPosition(boolean undoable) {
    counted = undoable ? new CountedPart() : null;
  }

  /** Notes a row that counted. See {@link CountedPart#add}. */
  public void noteCounted(long at, long fingerprint, int deletionsBefore) {
    if (counted != null && !counted.add(at, fingerprint, deletionsBefore)) {
      counted = null;
    }
  }

  /** Marks a row as taken back; null if it was not counted or is taken back already. */
  public @Nullable CountedPart undo(long at) {
    return counted != null && at <= position && counted.undo(at) ? counted : null;
  }

  /** Whether every counted row was taken back. */
  boolean isUndone() {
    return counted != null && counted.isUndoneUpTo(position);
  }

  /** Notes that the counted rows cannot be taken back. */
  void forbidUndo() {
    counted = null;
  }

  CountedRows.Builder describe(String metric) {
    CountedRows.Builder rows = CountedRows.newBuilder().setMetric(metric).setPosition(position);
    if (counted != null) {
      counted.describe(rows);
    }
    return rows;
  }

  /** The highest position that holds for all keys of the range. */
  long ofAllKeys() {
    return position;
  }

  /** The positions of earlier ranges, each of which holds for only some keys. */
  List<Long> restored() {
    return earlier.stream().map(Earlier::position).toList();
  }

  /** The highest position that was counted for a key. */
  public long of(byte[] keys, int start, int length) {
    long highest = position;
    for (Earlier each : earlier) {
      if (each.position > highest && each.covers(keys, start, length)) {
        highest = each.position;
      }
    }
    return highest;
  }

  /** Marks everything up to a position as counted. */
  public void advance(long to) {
    if (to > position) {
      position = to;
      if (!earlier.isEmpty()) {
        earlier.removeIf(each -> each.position <= to);
      }
    }
  }

  /** The number of positions that this holds. */
  int size() {
    return 1 + earlier.size();
  }

  /** Completes a template once for each position. */
  void store(SnapshotSourcePosition.Builder template, Consumer<SnapshotSourcePosition> stored) {
    if (counted != null) {
      template.setUndo(counted.stored());
    }
    stored.accept(template.setPosition(position).build());
    for (Earlier each : earlier) {
      stored.accept(
          template
              .setPosition(each.position)
              .setRangeCount(each.table.rangeCount())
              .setRangeId(each.rangeId)
              .setNamespace(each.namespace)
              .build());
    }
  }

  void restore(SnapshotSourcePosition stored) {
    counted = stored.hasUndo() ? CountedPart.restore(stored.getUndo()) : null;
    if (stored.getRangeCount() == 0) {
      advance(stored.getPosition());
    } else if (stored.getPosition() > position) {
      earlier.add(
          new Earlier(
              stored.getNamespace(),
              new KeyHash(stored.getNamespace()),
              new RangeTable(stored.getRangeCount()),
              stored.getRangeId(),
              stored.getPosition()));
    }
  }
}
