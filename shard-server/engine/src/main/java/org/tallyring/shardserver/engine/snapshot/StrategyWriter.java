package org.tallyring.shardserver.engine.snapshot;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.proto.internal.v1.SnapshotStrategy;
import org.tallyring.proto.internal.v1.SnapshotStrategy.BucketState;
import org.tallyring.proto.internal.v1.SnapshotStrategy.HitState;
import org.tallyring.proto.internal.v1.SnapshotStrategy.MetricState;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.counts.SnapshotFormat;
import org.tallyring.shardserver.engine.slot.CountQuality;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.shardserver.engine.strategy.HitLog;

/**
 * Writes one metric's strategy state and buckets.
 *
 * <p>Hits and summaries are frozen, and serialized by {@link CapturedSnapshot#write}.
 */
final class StrategyWriter {

  /** The maximum encoded size of a hit. */
  private static final int HIT_BYTES = 5 + 10 + 10;

  private final int metricIndex;
  private final int maxContentBytes;
  private final CapturedSnapshot.Parts parts;

  /**
   * Creates a writer for a metric.
   *
   * @param maxContentBytes the size limit of a piece's elements
   * @param parts receives the pieces and the deferred writers
   */
  StrategyWriter(int metricIndex, int maxContentBytes, CapturedSnapshot.Parts parts) {
    this.metricIndex = metricIndex;
    this.maxContentBytes = maxContentBytes;
    this.parts = parts;
  }

  /** Writes the state that belongs to no bucket. */
  void writeMetric(MetricCounts metric) {
    parts.now(
        piece(
            SnapshotStrategy.newBuilder()
                .setMetric(
                    MetricState.newBuilder()
                        .setHits(metric.writer().hits())
                        .setHasGaps(metric.hasGaps())
                        .setDecrementsUntilMillis(metric.writer().decrementsUntilMillis())
                        .setQuotaSpanMillis(metric.quotaSpanMillis())
                        .setQuotaDatesMillis(metric.quotaDatesMillis())
                        .setPruned(metric.writer().prunedBesideLog())
                        .setTotalSinceMillis(metric.since().totalMillis())
                        .setSinceMillis(metric.since().windowsMillis())
                        .setFinestFromMillis(metric.buckets().finestFromMillis()))));
    HitLog log = metric.retainedHits();
    if (log != null) {
      HitLog frozen = log.frozen();
      parts.later(pieces -> writeHits(frozen, pieces));
    }
  }

  private void writeHits(HitLog log, Consumer<SnapshotPiece> pieces) {
    HitState.Builder hits =
        HitState.newBuilder()
            .setHighestMillis(log.highestMillis())
            .setPruned(log.pruned())
            .setSweepSlot(log.sweepSlot())
            .setSweepLength(log.sweepLength());
    int perPiece = maxContentBytes / HIT_BYTES;
    log.forEachHit((slot, timeMillis, delta) -> {
      if (hits.getSlotsCount() == perPiece) {
        pieces.accept(piece(SnapshotStrategy.newBuilder().setHits(hits)));
        hits.clearSlots().clearAgesMillis().clearDeltas();
      }
      hits.addSlots(slot).addAgesMillis(log.highestMillis() - timeMillis).addDeltas(delta);
    });
    pieces.accept(piece(SnapshotStrategy.newBuilder().setHits(hits)));
  }

  /** Writes a bucket's error, and its summary or exact counts. */
  void writeBucket(BucketCounts bucket, @Nullable NamespaceFlush flush) {
    CountQuality inherited = bucket.inheritedQuality();
    BucketState.Builder state =
        BucketState.newBuilder()
            .setWindow(SnapshotFormat.numberOf(bucket.level()))
            .setStartMillis(bucket.startMillis())
            .setRevision(bucket.revision())
            .setMaxError(inherited.maxError())
            .setStandardError(inherited.standardError());
    BucketPieces counts = new BucketPieces(metricIndex, bucket, null, flush, maxContentBytes);
    if (bucket.summary() != null) {
      parts.later(pieces -> {
        // A copy, or the snapshot would retain the last piece of every bucket.
        BucketState.Builder filled = state.clone();
        counts.writeSummary(
            filled,
            () -> pieces.accept(piece(SnapshotStrategy.newBuilder().setBucket(filled))),
            pieces);
      });
      return;
    }
    if (!inherited.equals(CountQuality.EXACT)) {
      parts.now(piece(SnapshotStrategy.newBuilder().setBucket(state)));
    }
    parts.later(pieces -> counts.writeBySlot(SnapshotPiece.Builder::setBucket, pieces));
  }

  private SnapshotPiece piece(SnapshotStrategy.Builder content) {
    return SnapshotPiece.newBuilder().setStrategy(content.setMetricIndex(metricIndex)).build();
  }
}
