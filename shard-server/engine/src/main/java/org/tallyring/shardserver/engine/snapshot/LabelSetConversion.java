package org.tallyring.shardserver.engine.snapshot;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.tallyring.proto.internal.v1.SnapshotBucket;
import org.tallyring.proto.internal.v1.SnapshotLabelSets;
import org.tallyring.proto.internal.v1.SnapshotLabelledCells;
import org.tallyring.shardserver.engine.counts.LabelSetStore;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.label.LabelSets;
import org.tallyring.shardserver.engine.label.SnapshotChecks;

/**
 * Converts the counts by label of one part of a named snapshot from the label sets of storage
 * format 2 to cells.
 */
final class LabelSetConversion {

  private final KeyTable keys = new KeyTable("");
  private final KeyTable combinations = new KeyTable("");

  /** By metric, the key and the combination of each set. */
  private final Map<Integer, LabelSetStore> sets = new HashMap<>();

  private final Map<Integer, Integer> sizes = new HashMap<>();

  void addKey(byte[] bytes, int start, int length) {
    keys.slotOfAdded(bytes, start, length);
  }

  void addSets(SnapshotLabelSets piece, int metric) {
    LabelSetStore store = sets.computeIfAbsent(metric, none -> new LabelSetStore());
    int size = sizes.getOrDefault(metric, 0);
    byte[] bytes = piece.getSets().toByteArray();
    int start = 0;
    for (int length : piece.getSetLengthsList()) {
      SnapshotChecks.require(
          length >= 0 && length <= bytes.length - start, "the snapshot's labels are truncated");
      int keyEnd = LabelSets.partEnd(bytes, start, start + length);
      store.append(
          size++,
          keys.slotOf(bytes, start, keyEnd - start),
          combinations.slotOfAdded(bytes, keyEnd, start + length - keyEnd),
          KeyTable.NO_SLOT);
      start += length;
    }
    sizes.put(metric, size);
  }

  void convert(SnapshotBucket piece, int metric, Consumer<SnapshotLabelledCells> cells) {
    SnapshotChecks.require(
        piece.getCountsCount() == piece.getSlotsCount(), "the snapshot's counts are incomplete");
    LabelSetStore store = sets.computeIfAbsent(metric, none -> new LabelSetStore());
    int size = sizes.getOrDefault(metric, 0);
    LabelledCellsWriter writer =
        new LabelledCellsWriter(
            piece,
            combinations::key,
            SnapshotWriter.MAX_PIECE_BYTES,
            written -> cells.accept(written.getLabelledCells()));
    for (int i = 0; i < piece.getSlotsCount(); i++) {
      int set = piece.getSlots(i);
      SnapshotChecks.require(
          set >= 0 && set < size, "the snapshot has counts of an unknown set of labels");
      writer.add(store.keySlot(set), store.combination(set), piece.getCounts(i));
    }
    writer.end();
  }
}
