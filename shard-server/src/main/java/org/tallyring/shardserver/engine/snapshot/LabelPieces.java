package org.tallyring.shardserver.engine.snapshot;

import static org.tallyring.shardserver.engine.state.SnapshotChecks.require;

import com.google.protobuf.ByteString;
import java.util.function.Consumer;
import org.tallyring.proto.internal.v1.SnapshotBucket;
import org.tallyring.proto.internal.v1.SnapshotLabelSets;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.shardserver.engine.batch.AbsoluteSum;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.counts.MetricBuckets;
import org.tallyring.shardserver.engine.counts.SnapshotFormat;
import org.tallyring.shardserver.engine.state.LabelSets;
import org.tallyring.shardserver.engine.state.LabelledCounts;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.topology.window.WindowLevel;

/** The counts by labels of one metric as pieces of a snapshot. */
final class LabelPieces {

  /** What a set's length takes at most. */
  private static final int LENGTH_BYTES = 3;

  private LabelPieces() {}

  /** Writes the sets of a metric in slot order. */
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

  /**
   * Adds sets to those of a metric.
   *
   * @throws IllegalArgumentException if they are damaged, as everything here
   */
  static void readSets(NamespaceCounts namespace, SnapshotLabelSets piece) {
    LabelledCounts labelled = labelled(namespace, piece.getMetricIndex());
    byte[] bytes = piece.getSets().toByteArray();
    int start = 0;
    for (int length : piece.getSetLengthsList()) {
      require(length >= 0 && length <= bytes.length - start, "the snapshot's labels are cut off");
      labelled.sets().restore(bytes, start, length);
      start += length;
    }
    require(start == bytes.length, "the snapshot's labels are cut off");
  }

  /**
   * Adds counts of sets.
   *
   * @return the sum of their absolute values, or the largest number
   */
  static long readBucket(NamespaceCounts namespace, SnapshotBucket piece) {
    int count = piece.getSlotsCount();
    require(piece.getCountsCount() == count, "the snapshot's counts are incomplete");
    LabelledCounts labelled = labelled(namespace, piece.getMetricIndex());
    MetricBuckets buckets = labelled.counts().buckets();
    WindowLevel level = SnapshotFormat.levelOf(piece.getWindow());
    long start = NamespaceMerge.checkedStart(labelled.counts(), level, piece.getStartMillis());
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
    // The metric's own pieces come before these.
    buckets.restoreFinestFrom(
        namespace.metrics().get(piece.getMetricIndex()).buckets().finestFromMillis());
    if (buckets.find(level, start) == null) {
      // As for the counts of keys: what was sealed must not need many times its memory here.
      namespace.seal();
    }
    BucketCounts bucket = buckets.forWriting(level, start);
    if (bucket != null) {
      bucket.add(slots, counts, 0, count);
    }
    return absoluteSum;
  }

  private static LabelledCounts labelled(NamespaceCounts namespace, int metricIndex) {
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
