package org.tallyring.shardserver.engine.snapshot;

import static org.tallyring.shardserver.engine.label.SnapshotChecks.require;

import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.proto.internal.v1.SnapshotStrategy;
import org.tallyring.proto.internal.v1.SnapshotStrategy.BucketState;
import org.tallyring.proto.internal.v1.SnapshotStrategy.HitState;
import org.tallyring.shardserver.engine.strategy.Strategy;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;

/** Redistributes strategy state other than exact counts, for {@link NamespaceSplit}. */
final class StrategySplit {

  private final SlotTargets targets;
  private final int home;
  private final RangeTable table;
  private final KeyHash hash;
  private final NamespaceSplit.Sink sink;

  StrategySplit(
      SlotTargets targets, int home, RangeTable table, KeyHash hash, NamespaceSplit.Sink sink) {
    this.targets = targets;
    this.home = home;
    this.table = table;
    this.hash = hash;
    this.sink = sink;
  }

  /**
   * Redistributes a piece.
   *
   * @param metric the metric's index in every target range
   * @param first whether this is the part's first piece of its bucket, or of the hits
   */
  void add(SnapshotStrategy piece, int metric, boolean first) {
    SnapshotStrategy bounds = bounds(piece).setMetricIndex(metric).build();
    ByRange<SnapshotStrategy.Builder> pieces = new ByRange<>(table, bounds::toBuilder);
    if (piece.hasMetric() || piece.hasHits() || (first && piece.getBucket().getMaxError() > 0)) {
      // These also apply to absent keys: since when they are complete, or what they may lack.
      pieces.createAll();
    }
    switch (piece.getContentCase()) {
      case METRIC -> pieces.of(home).setMetric(piece.getMetric());
      case BUCKET -> {
        if (first) {
          pieces.of(home).getBucketBuilder().setRevision(piece.getBucket().getRevision());
        }
        Strategy.of(piece.getBucket()).split(piece.getBucket(), new BucketSplit(pieces));
      }
      case HITS -> {
        if (first) {
          pieces.of(home).getHitsBuilder().setPruned(piece.getHits().getPruned());
        }
        addHits(piece.getHits(), pieces);
      }
      case CONTENT_NOT_SET ->
          throw new IllegalArgumentException("the snapshot has a strategy of an unknown type");
    }
    pieces.forEach((range, built) ->
        sink.accept(range, SnapshotPiece.newBuilder().setStrategy(built).build()));
  }

  /** The fields of a piece that every receiving range needs. */
  private static SnapshotStrategy.Builder bounds(SnapshotStrategy piece) {
    SnapshotStrategy.Builder bounds = piece.toBuilder();
    if (piece.hasMetric()) {
      bounds.getMetricBuilder().clearHits().clearPruned();
    } else if (piece.hasHits()) {
      bounds.getHitsBuilder().clearPruned().clearSlots().clearAgesMillis().clearDeltas();
    } else if (piece.hasBucket()) {
      Strategy.of(piece.getBucket()).clearCounts(bounds.getBucketBuilder().clearRevision());
    }
    return bounds;
  }

  private void addHits(HitState state, ByRange<SnapshotStrategy.Builder> pieces) {
    int count = state.getSlotsCount();
    require(
        state.getAgesMillisCount() == count && state.getDeltasCount() == count,
        "the snapshot's hits are incomplete");
    for (int i = 0; i < count; i++) {
      int slot = state.getSlots(i);
      pieces
          .of(targets.range(slot))
          .getHitsBuilder()
          .addSlots(targets.slot(slot))
          .addAgesMillis(state.getAgesMillis(i))
          .addDeltas(state.getDeltas(i));
    }
  }

  private final class BucketSplit implements Strategy.Split {

    private final ByRange<SnapshotStrategy.Builder> pieces;

    BucketSplit(ByRange<SnapshotStrategy.Builder> pieces) {
      this.pieces = pieces;
    }

    @Override
    public int rangeOf(int slot) {
      return targets.range(slot);
    }

    @Override
    public int rangeOf(byte[] bytes, int keyStart, int keyLength) {
      return table.rangeOf(hash.hash(bytes, keyStart, keyLength));
    }

    @Override
    public int newSlot(int slot) {
      return targets.slot(slot);
    }

    @Override
    public BucketState.Builder piece(int range) {
      return pieces.of(range).getBucketBuilder();
    }

    @Override
    public void sendToAll() {
      pieces.createAll();
    }
  }
}
