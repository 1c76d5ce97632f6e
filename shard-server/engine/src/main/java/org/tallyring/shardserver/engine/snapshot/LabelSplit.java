package org.tallyring.shardserver.engine.snapshot;

import java.util.Map;
import java.util.TreeMap;
import org.tallyring.proto.internal.v1.SnapshotBucket;
import org.tallyring.proto.internal.v1.SnapshotLabelledCells;

/**
 * Redistributes the counts by label of one part for {@link NamespaceSplit}. They follow their key.
 */
record LabelSplit(SlotTargets keyTargets, NamespaceSplit.Sink sink) {

  /**
   * Redistributes counts by key and combination.
   *
   * @param metric the metric's index in every target range
   */
  void add(SnapshotLabelledCells piece, int metric) {
    LabelPieces.checkCells(piece);
    SnapshotBucket bucket =
        SnapshotBucket.newBuilder()
            .setMetricIndex(metric)
            .setWindow(piece.getWindow())
            .setStartMillis(piece.getStartMillis())
            .build();
    Map<Integer, LabelledCellsWriter> writers = new TreeMap<>();
    for (int i = 0; i < piece.getSlotsCount(); i++) {
      int slot = piece.getSlots(i);
      LabelledCellsWriter writer =
          writers.computeIfAbsent(
              keyTargets.range(slot),
              range ->
                  new LabelledCellsWriter(
                      bucket,
                      index -> piece.getCombinations(index).toByteArray(),
                      SnapshotWriter.MAX_PIECE_BYTES,
                      cells -> sink.accept(range, cells)));
      if (piece.getOrdersCount() > 0) {
        writer.addValue(
            keyTargets.slot(slot),
            piece.getCombinationIndexes(i),
            piece.getCounts(i),
            piece.getTimeOffsetsMillis(i),
            piece.getOrders(i));
      } else if (piece.getSketchesCount() == 0) {
        writer.add(keyTargets.slot(slot), piece.getCombinationIndexes(i), piece.getCounts(i));
      } else {
        writer.add(keyTargets.slot(slot), piece.getCombinationIndexes(i), piece.getSketches(i));
      }
    }
    writers.values().forEach(LabelledCellsWriter::end);
  }
}
