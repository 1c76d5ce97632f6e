package org.tallyring.shardserver.engine.snapshot;

import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.tallyring.proto.internal.v1.SnapshotBucket;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.counts.LabelSetStore;
import org.tallyring.shardserver.engine.counts.SnapshotFormat;
import org.tallyring.shardserver.engine.layer.CellCursor;
import org.tallyring.shardserver.engine.state.LabelSets;
import org.tallyring.shardserver.engine.strategy.CellStrategy;

/**
 * Serializes the frozen cells by label of one bucket of a {@link CellStrategy} as snapshot pieces.
 */
final class LabelledSketches {

  private final SnapshotBucket header;
  private final CellStrategy.Cells cells;
  private final LabelSets.Frozen sets;

  LabelledSketches(
      int metricIndex, BucketCounts bucket, CellStrategy strategy, LabelSets.Frozen sets) {
    this.header =
        SnapshotBucket.newBuilder()
            .setMetricIndex(metricIndex)
            .setWindow(SnapshotFormat.numberOf(bucket.level()))
            .setStartMillis(bucket.startMillis())
            .build();
    this.cells = strategy.cells(bucket).frozen();
    this.sets = sets;
  }

  /** Writes the cells by key and combination, because a restore assigns new set slots. */
  void write(int maxContentBytes, Consumer<SnapshotPiece> pieces) {
    Map<Long, Integer> setsByCell = new TreeMap<>();
    LabelSetStore store = sets.store();
    cells.forEachSlot(
        set -> setsByCell.put(CellCursor.cellOf(store.keySlot(set), store.combination(set)), set));
    LabelledCellsWriter writer =
        new LabelledCellsWriter(header, sets.combinations()::get, maxContentBytes, pieces);
    for (int set : setsByCell.values()) {
      writer.add(store.keySlot(set), store.combination(set), cells.encode(set));
    }
    writer.end();
  }
}
