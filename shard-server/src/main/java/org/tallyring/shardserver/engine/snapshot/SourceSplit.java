package org.tallyring.shardserver.engine.snapshot;

import static org.tallyring.shardserver.engine.state.SnapshotChecks.require;

import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.proto.internal.v1.SnapshotSourcePosition;
import org.tallyring.proto.internal.v1.SnapshotSources;
import org.tallyring.shardserver.engine.deduplication.SourcePositions;
import org.tallyring.topology.range.RangeTable;

/**
 * Takes positions in sources along with the keys that were counted up to them. Where all keys of a
 * range come from one earlier range, its position becomes the range's own; elsewhere it stays that
 * of the keys that come from there.
 */
final class SourceSplit {

  private final String name;
  private final RangeTable table;
  private final NamespaceSplit.Sink sink;

  /**
   * Deals positions out.
   *
   * @param name the name that the namespace will have
   * @param table the ranges that there are where it will be
   */
  SourceSplit(String name, RangeTable table, NamespaceSplit.Sink sink) {
    this.name = name;
    this.table = table;
    this.sink = sink;
  }

  /**
   * Deals out the positions of a part.
   *
   * @param origin which range the part is of
   */
  void add(SnapshotSources piece, SnapshotSourcePosition origin) {
    ByRange<SnapshotSources.Builder> byRange = new ByRange<>(table, SnapshotSources::newBuilder);
    for (SnapshotSourcePosition stored : piece.getPositionsList()) {
      SnapshotSourcePosition position =
          stored.getRangeCount() > 0
              ? stored
              : stored.toBuilder()
                  .setRangeCount(origin.getRangeCount())
                  .setRangeId(origin.getRangeId())
                  .setNamespace(origin.getNamespace())
                  .build();
      int count = position.getRangeCount();
      require(
          Integer.bitCount(count) == 1
              && count > 0
              && count <= RangeTable.MAX_RANGE_COUNT
              && position.getRangeId() >= 0
              && position.getRangeId() < count,
          "the snapshot has a position of an unknown range");
      if (position.getPosition() != SourcePositions.NOTHING) {
        add(position, byRange);
      }
    }
    byRange.forEach(
        (range, built) -> sink.accept(range, SnapshotPiece.newBuilder().setSources(built).build()));
  }

  private void add(SnapshotSourcePosition position, ByRange<SnapshotSources.Builder> byRange) {
    int earlier = position.getRangeCount();
    int now = table.rangeCount();
    if (!position.getNamespace().equals(name)) {
      // Another name scatters the keys of a range over all others.
      for (int range = 0; range < now; range++) {
        byRange.of(range).addPositions(position);
      }
    } else if (earlier > now) {
      byRange.of(position.getRangeId() / (earlier / now)).addPositions(position);
    } else {
      int cutInto = now / earlier;
      for (int i = 0; i < cutInto; i++) {
        byRange
            .of(position.getRangeId() * cutInto + i)
            .addPositions(
                position.toBuilder().clearRangeCount().clearRangeId().clearNamespace().build());
      }
    }
  }
}
