package org.tallyring.shardserver.engine.snapshot;

import static org.tallyring.shardserver.engine.label.SnapshotChecks.require;

import com.google.protobuf.ByteString;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.SnapshotBucket;
import org.tallyring.proto.internal.v1.SnapshotLabelSets;
import org.tallyring.proto.internal.v1.SnapshotLabelledCells;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.shardserver.engine.label.LabelSets;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;

/**
 * Redistributes counts by label for {@link NamespaceSplit}. A label set and its counts follow their
 * key. Like key slots, set slots are numbered consecutively across all parts.
 */
final class LabelSplit {

  private final RangeTable table;
  private final KeyHash hash;
  private final NamespaceSplit.Sink sink;

  /** By metric, the number of sets assigned to each range so far. */
  private final Map<Integer, int[]> setCounts = new HashMap<>();

  /** By metric, the targets of the current part's sets. */
  private final Map<Integer, SlotTargets> targets = new HashMap<>();

  private SlotTargets keyTargets = new SlotTargets();
  private boolean sawCells;

  /**
   * Non-null after a part with cells, because cells assign set slots that cannot be predicted here.
   */
  private @Nullable LabelSetConversion conversion;

  LabelSplit(RangeTable table, KeyHash hash, NamespaceSplit.Sink sink) {
    this.table = table;
    this.hash = hash;
    this.sink = sink;
  }

  /**
   * Begins the next part.
   *
   * @param targetsOfKeys the targets of the part's keys
   */
  void begin(SlotTargets targetsOfKeys) {
    targets.clear();
    keyTargets = targetsOfKeys;
    conversion = sawCells ? new LabelSetConversion() : null;
  }

  /** Records the next key of the part. */
  void addKey(byte[] bytes, int start, int length) {
    if (conversion != null) {
      conversion.addKey(bytes, start, length);
    }
  }

  /** Redistributes counts by key and combination. */
  void addCells(SnapshotLabelledCells piece, int metric) {
    LabelPieces.checkCells(piece);
    // Ranges write sketches as cells in every format, and never as sets.
    sawCells |= piece.getSketchesCount() == 0;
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

  /**
   * Redistributes label sets.
   *
   * @param metric the metric's index in every target range
   */
  void addSets(SnapshotLabelSets piece, int metric) {
    if (conversion != null) {
      conversion.addSets(piece);
      return;
    }
    int[] counts = setCounts.computeIfAbsent(metric, none -> new int[table.rangeCount()]);
    SlotTargets slots = targets.computeIfAbsent(metric, none -> new SlotTargets());
    ByRange<SnapshotLabelSets.Builder> sets =
        new ByRange<>(table, () -> SnapshotLabelSets.newBuilder().setMetricIndex(metric));
    ByRange<ByteString.Output> buffers = new ByRange<>(table, ByteString::newOutput);
    byte[] bytes = piece.getSets().toByteArray();
    int start = 0;
    for (int length : piece.getSetLengthsList()) {
      require(length >= 0 && length <= bytes.length - start, "the snapshot's labels are truncated");
      int keyLength = LabelSets.partEnd(bytes, start, start + length) - start;
      int range = table.rangeOf(hash.hash(bytes, start, keyLength));
      slots.add(range, counts[range]++);
      sets.of(range).addSetLengths(length);
      buffers.of(range).write(bytes, start, length);
      start += length;
    }
    require(start == bytes.length, "the snapshot's labels are truncated");
    sets.forEach(
        (range, built) ->
            sink.accept(
                range,
                SnapshotPiece.newBuilder()
                    .setLabelSets(built.setSets(buffers.of(range).toByteString()))
                    .build()));
  }

  /** Redistributes counts by label set. */
  void addBucket(SnapshotBucket piece, int metric) {
    int count = piece.getSlotsCount();
    require(piece.getCountsCount() == count, "the snapshot's counts are incomplete");
    if (conversion != null) {
      conversion.convert(piece, cells -> addCells(cells, metric));
      return;
    }
    SlotTargets slots = targets.computeIfAbsent(metric, none -> new SlotTargets());
    ByRange<SnapshotBucket.Builder> buckets =
        new ByRange<>(
            table, () -> piece.toBuilder().setMetricIndex(metric).clearSlots().clearCounts());
    for (int i = 0; i < count; i++) {
      int slot = piece.getSlots(i);
      buckets.of(slots.range(slot)).addSlots(slots.slot(slot)).addCounts(piece.getCounts(i));
    }
    buckets.forEach(
        (range, built) ->
            sink.accept(range, SnapshotPiece.newBuilder().setLabelledBucket(built).build()));
  }
}
