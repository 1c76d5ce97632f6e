package org.tallyring.shardserver.engine.snapshot;

import static org.tallyring.shardserver.engine.label.SnapshotChecks.require;

import com.google.common.collect.Lists;
import com.google.common.primitives.Ints;
import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.SnapshotBucket;
import org.tallyring.proto.internal.v1.SnapshotLabelDictionary;
import org.tallyring.proto.internal.v1.SnapshotLabelDictionary.DayValues;
import org.tallyring.proto.internal.v1.SnapshotLabelSets;
import org.tallyring.proto.internal.v1.SnapshotLabelledCells;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.shardserver.engine.batch.AbsoluteSum;
import org.tallyring.shardserver.engine.bucket.MetricBuckets;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.counts.SnapshotFormat;
import org.tallyring.shardserver.engine.label.LabelSets;
import org.tallyring.shardserver.engine.state.LabelledCounts;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.engine.strategy.CellStrategy;
import org.tallyring.topology.window.WindowLevel;

/**
 * Writes and reads the snapshot pieces for one metric's counts by label. The read methods throw
 * {@link IllegalArgumentException} for a corrupt piece.
 */
final class LabelPieces {

  /** The maximum encoded size of a label set's length. */
  private static final int LENGTH_BYTES = 3;

  /** The maximum encoded size of a label value's number. */
  private static final int VALUE_BYTES = 5;

  private LabelPieces() {}

  /** Writes the label sets of a metric in slot order. */
  static void writeSets(
      int metricIndex, LabelSets.Frozen sets, int maxContentBytes, Consumer<SnapshotPiece> pieces) {
    ByteString.Output bytes = ByteString.newOutput();
    SnapshotLabelSets.Builder piece = SnapshotLabelSets.newBuilder().setMetricIndex(metricIndex);
    byte[] set = new byte[LabelSets.MAX_LENGTH];
    int contentBytes = 0;
    for (int slot = 0; slot < sets.size(); slot++) {
      int length = sets.copy(slot, set);
      int needed = length + LENGTH_BYTES;
      if (contentBytes + needed > maxContentBytes && contentBytes > 0) {
        pieces.accept(
            SnapshotPiece.newBuilder().setLabelSets(piece.setSets(bytes.toByteString())).build());
        piece.clearSetLengths();
        bytes.reset();
        contentBytes = 0;
      }
      bytes.write(set, 0, length);
      piece.addSetLengths(length);
      contentBytes += needed;
    }
    if (contentBytes > 0) {
      pieces.accept(
          SnapshotPiece.newBuilder().setLabelSets(piece.setSets(bytes.toByteString())).build());
    }
  }

  /** Appends the label sets in a piece to their metric. */
  static void readSets(NamespaceCounts namespace, SnapshotLabelSets piece) {
    LabelledCounts labelled = labelled(namespace, piece.getMetricIndex());
    byte[] bytes = piece.getSets().toByteArray();
    int start = 0;
    for (int length : piece.getSetLengthsList()) {
      require(length >= 0 && length <= bytes.length - start, "the snapshot's labels are truncated");
      labelled.sets().restore(bytes, start, length);
      start += length;
    }
    require(start == bytes.length, "the snapshot's labels are truncated");
  }

  /**
   * Adds counts by label set.
   *
   * @return the saturated sum of their absolute values
   */
  static long readBucket(NamespaceCounts namespace, SnapshotBucket piece) {
    int count = piece.getSlotsCount();
    require(piece.getCountsCount() == count, "the snapshot's counts are incomplete");
    LabelledCounts labelled = labelled(namespace, piece.getMetricIndex());
    int[] slots = new int[count];
    long[] counts = new long[count];
    long absoluteSum = 0;
    for (int i = 0; i < count; i++) {
      slots[i] = piece.getSlots(i);
      counts[i] = piece.getCounts(i);
      absoluteSum = AbsoluteSum.add(absoluteSum, AbsoluteSum.of(counts[i]));
      require(
          slots[i] >= 0 && slots[i] < labelled.sets().size(),
          "the snapshot has counts of an unknown set of labels");
    }
    BucketCounts bucket =
        bucket(namespace, piece.getMetricIndex(), piece.getWindow(), piece.getStartMillis());
    if (bucket != null) {
      bucket.add(slots, counts, 0, count);
    }
    return absoluteSum;
  }

  /**
   * Adds counts or sketches by key and combination.
   *
   * @return the saturated sum of the absolute counts
   */
  static long readCells(NamespaceCounts namespace, SnapshotLabelledCells piece) {
    checkCells(piece);
    LabelledCounts labelled = labelled(namespace, piece.getMetricIndex());
    CellStrategy cellStrategy = labelled.counts().cellStrategy();
    require(
        cellStrategy != null || namespace.history().isEnabled(),
        "the snapshot needs storage format 3");
    require(
        (cellStrategy != null ? piece.getCountsCount() : piece.getSketchesCount()) == 0,
        "the snapshot has counts by label of another strategy");
    LabelSets sets = labelled.sets();
    int[] combinations =
        piece.getCombinationsList().stream()
            .mapToInt(values -> sets.restoreCombination(values.toByteArray()))
            .toArray();
    BucketCounts bucket =
        bucket(namespace, piece.getMetricIndex(), piece.getWindow(), piece.getStartMillis());
    if (bucket == null) {
      return 0;
    }
    int[] slots = new int[piece.getSlotsCount()];
    for (int i = 0; i < slots.length; i++) {
      int keySlot = piece.getSlots(i);
      require(
          keySlot >= 0 && keySlot < namespace.keys().size(),
          "the snapshot has counts of an unknown key");
      slots[i] = sets.add(keySlot, combinations[piece.getCombinationIndexes(i)]);
    }
    if (cellStrategy != null) {
      CellStrategy.Cells cells = cellStrategy.cells(bucket);
      for (int i = 0; i < slots.length; i++) {
        cells.restore(slots[i], piece.getSketches(i));
      }
      return 0;
    }
    if (ValuePieces.add(
        labelled.counts(),
        bucket,
        slots,
        piece.getCountsList(),
        piece.getTimeOffsetsMillisList(),
        piece.getOrdersList())) {
      return 0;
    }
    long[] counts = new long[slots.length];
    long absoluteSum = 0;
    for (int i = 0; i < slots.length; i++) {
      counts[i] = piece.getCounts(i);
      absoluteSum = AbsoluteSum.add(absoluteSum, AbsoluteSum.of(counts[i]));
    }
    bucket.add(slots, counts, 0, slots.length);
    return absoluteSum;
  }

  /** Rejects a piece whose columns are inconsistent. */
  static void checkCells(SnapshotLabelledCells piece) {
    ValuePieces.check(
        piece.getCountsCount(), piece.getTimeOffsetsMillisCount(), piece.getOrdersCount());
    int count = piece.getSlotsCount();
    require(
        piece.getCountsCount() + piece.getSketchesCount() == count
            && (piece.getCountsCount() == 0 || piece.getSketchesCount() == 0)
            && piece.getCombinationIndexesCount() == count,
        "the snapshot's counts are incomplete");
    for (int i = 0; i < count; i++) {
      int index = piece.getCombinationIndexes(i);
      require(
          index >= 0 && index < piece.getCombinationsCount(),
          "the snapshot has counts of unknown label values");
    }
  }

  /** The bucket to add to; null if it is not retained. */
  private static @Nullable BucketCounts bucket(
      NamespaceCounts namespace, int metricIndex, int window, long startMillis) {
    LabelledCounts labelled = labelled(namespace, metricIndex);
    MetricBuckets buckets = labelled.counts().buckets();
    WindowLevel level = SnapshotFormat.levelOf(window);
    long start = NamespaceMerge.checkedStart(labelled.counts(), level, startMillis);
    // The metric's own pieces come before these.
    buckets.restoreFinestFrom(namespace.metrics().get(metricIndex).buckets().finestFromMillis());
    if (buckets.find(level, start) == null) {
      // Compress the earlier buckets now, or restoring them would take many times their memory.
      namespace.retention().seal();
    }
    return buckets.forWriting(level, start);
  }

  /** Freezes a metric's combination numbering and daily limits, and returns their writer. */
  static Consumer<Consumer<SnapshotPiece>> dictionary(
      int metricIndex, LabelSets.Frozen sets, LabelledCounts labelled, int maxContentBytes) {
    List<Integer> mergedUnknown = labelled.sets().labelsWithMergedUnknown();
    List<Supplier<List<DayValues>>> days = new ArrayList<>();
    labelled
        .limits()
        .forEach((start, label, values) ->
            days.add(() -> dayValues(start, label, values, maxContentBytes / VALUE_BYTES)));
    return pieces -> {
      SnapshotLabelDictionary.Builder piece =
          SnapshotLabelDictionary.newBuilder().setMetricIndex(metricIndex);
      int[] contentBytes = {0};
      IntConsumer reserve =
          needed -> {
            if (contentBytes[0] > 0 && contentBytes[0] + needed > maxContentBytes) {
              pieces.accept(SnapshotPiece.newBuilder().setLabelDictionary(piece).build());
              piece.clearCombinations().clearDays();
              contentBytes[0] = 0;
            }
            contentBytes[0] += needed;
          };
      for (int number = 0; number < sets.combinationCount(); number++) {
        byte[] values = sets.combinations().get(number);
        reserve.accept(values.length + LENGTH_BYTES);
        piece.addCombinations(ByteString.copyFrom(values));
      }
      for (Supplier<List<DayValues>> day : days) {
        for (DayValues values : day.get()) {
          reserve.accept(values.getSerializedSize() + LENGTH_BYTES + 1);
          piece.addDays(values);
        }
      }
      piece.addAllLabelsWithMergedUnknown(mergedUnknown);
      pieces.accept(SnapshotPiece.newBuilder().setLabelDictionary(piece).build());
    };
  }

  private static List<DayValues> dayValues(long start, int label, int[] values, int perMessage) {
    return Lists.transform(
        Lists.partition(Ints.asList(values), perMessage),
        group ->
            DayValues.newBuilder()
                .setStartMillis(start)
                .setLabel(label)
                .addAllValues(group)
                .build());
  }

  /** Restores the numbering of a metric's combinations and its daily limits. */
  static void readDictionary(NamespaceCounts namespace, SnapshotLabelDictionary piece) {
    LabelledCounts labelled = labelled(namespace, piece.getMetricIndex());
    piece
        .getCombinationsList()
        .forEach(values -> labelled.sets().restoreCombination(values.toByteArray()));
    piece.getLabelsWithMergedUnknownList().forEach(labelled.sets()::restoreMergedUnknown);
    for (DayValues day : piece.getDaysList()) {
      labelled.limits().restore(day.getStartMillis(), day.getLabel(), day.getValuesList());
    }
  }

  static LabelledCounts labelled(NamespaceCounts namespace, int metricIndex) {
    require(
        metricIndex >= 0 && metricIndex < namespace.metrics().size(),
        "the snapshot has counts of an unknown metric");
    LabelledCounts labelled = namespace.labelled(namespace.metrics().get(metricIndex).name());
    if (labelled == null) {
      throw new IllegalArgumentException("the snapshot has labels of a metric without labels");
    }
    return labelled;
  }
}
