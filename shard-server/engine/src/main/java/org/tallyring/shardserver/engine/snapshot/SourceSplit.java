package org.tallyring.shardserver.engine.snapshot;

import static org.tallyring.shardserver.engine.label.SnapshotChecks.require;

import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.proto.internal.v1.SnapshotSourcePosition;
import org.tallyring.proto.internal.v1.SnapshotSources;
import org.tallyring.shardserver.engine.deduplication.SourcePositions;
import org.tallyring.topology.range.RangeTable;

/**
 * Redistributes source positions along with their keys. If all keys of a target range come from one
 * original range, it inherits that position. Otherwise the position applies only to the keys from
 * the original range.
 */
final class SourceSplit {

  private final String name;
  private final RangeTable table;
  private final NamespaceSplit.Sink sink;

  /**
   * Creates a split.
   *
   * @param name the name of the restored namespace
   * @param table the ranges of the target cluster
   */
  SourceSplit(String name, RangeTable table, NamespaceSplit.Sink sink) {
    this.name = name;
    this.table = table;
    this.sink = sink;
  }

  /**
   * Redistributes the positions of a part.
   *
   * @param origin the original range of the part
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
    int originalCount = position.getRangeCount();
    int targetCount = table.rangeCount();
    if (!position.getNamespace().equals(name)) {
      // The name is part of the key hash, so a new name scatters the keys over all ranges.
      for (int range = 0; range < targetCount; range++) {
        byRange.of(range).addPositions(position);
      }
    } else if (originalCount > targetCount) {
      byRange.of(position.getRangeId() / (originalCount / targetCount)).addPositions(position);
    } else {
      int splitFactor = targetCount / originalCount;
      for (int i = 0; i < splitFactor; i++) {
        byRange
            .of(position.getRangeId() * splitFactor + i)
            .addPositions(
                position.toBuilder().clearRangeCount().clearRangeId().clearNamespace().build());
      }
    }
  }
}
