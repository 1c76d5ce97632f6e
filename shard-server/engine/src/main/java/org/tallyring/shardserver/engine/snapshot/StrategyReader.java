package org.tallyring.shardserver.engine.snapshot;

import static org.tallyring.shardserver.engine.label.SnapshotChecks.require;

import org.tallyring.proto.internal.v1.SnapshotStrategy;
import org.tallyring.proto.internal.v1.SnapshotStrategy.BucketState;
import org.tallyring.proto.internal.v1.SnapshotStrategy.HitState;
import org.tallyring.proto.internal.v1.SnapshotStrategy.MetricState;
import org.tallyring.shardserver.engine.batch.AbsoluteSum;
import org.tallyring.shardserver.engine.bucket.MetricBuckets;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.counts.SnapshotFormat;
import org.tallyring.shardserver.engine.slot.CountQuality;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.engine.strategy.HeavyHittersStrategy;
import org.tallyring.shardserver.engine.strategy.HitLog;
import org.tallyring.shardserver.engine.strategy.Strategy;
import org.tallyring.shardserver.history.Feature;
import org.tallyring.topology.window.WindowLevel;

/**
 * Reads and validates one piece that {@link StrategyWriter} produced. A corrupt piece throws {@link
 * IllegalArgumentException}.
 */
final class StrategyReader implements Strategy.Restore {

  private final NamespaceCounts namespace;
  private final MetricCounts metric;

  /** Whether the metric is assembled from several ranges, by {@link NamespaceMerge}. */
  private final boolean merging;

  private long absoluteSum;

  private StrategyReader(NamespaceCounts namespace, MetricCounts metric, boolean merging) {
    this.namespace = namespace;
    this.metric = metric;
    this.merging = merging;
  }

  /** Reads a piece of the range's own snapshot. */
  static void read(NamespaceCounts namespace, MetricCounts metric, SnapshotStrategy piece) {
    new StrategyReader(namespace, metric, false).add(piece);
  }

  /** Merges a piece of another range, and returns the sum of its absolute counts. */
  static long merge(NamespaceCounts namespace, MetricCounts metric, SnapshotStrategy piece) {
    return new StrategyReader(namespace, metric, true).add(piece);
  }

  private long add(SnapshotStrategy piece) {
    switch (piece.getContentCase()) {
      case METRIC -> addMetric(piece.getMetric());
      case BUCKET -> addBucket(piece.getBucket());
      case HITS -> addHits(piece.getHits());
      case CONTENT_NOT_SET ->
          throw new IllegalArgumentException("the snapshot has a strategy of an unknown type");
    }
    return absoluteSum;
  }

  private void addMetric(MetricState state) {
    metric.restoreStrategy(
        metric.since().with(state.getTotalSinceMillis(), state.getSinceMillis()),
        metric.writer().hits() + state.getHits(),
        metric.writer().prunedBesideLog() + state.getPruned());
    MetricBuckets buckets = metric.buckets();
    buckets.restoreFinestFrom(Math.max(buckets.finestFromMillis(), state.getFinestFromMillis()));
    buckets.retire();
    if (state.getHasGaps()) {
      metric.noteGaps();
    }
    metric.writer().noteDecrementsUntil(state.getDecrementsUntilMillis());
    metric.noteQuotaSpan(state.getQuotaSpanMillis());
    metric.noteQuotaDates(state.getQuotaDatesMillis());
    namespace.metricTable().restoreLabelCutoff(metric);
  }

  private void addHits(HitState state) {
    HitLog log = metric.retainedHits();
    if (log == null) {
      throw new IllegalArgumentException(
          "the snapshot has hits of a metric without a sliding window");
    }
    int count = state.getSlotsCount();
    require(
        state.getAgesMillisCount() == count && state.getDeltasCount() == count,
        "the snapshot's hits are incomplete");
    if (merging) {
      log.merge(state.getHighestMillis(), state.getPruned());
    } else {
      restoreSweep(log, state);
    }
    for (int i = 0; i < count; i++) {
      int slot = checkedSlot(state.getSlots(i));
      long timeMillis = state.getHighestMillis() - state.getAgesMillis(i);
      noteCount(state.getDeltas(i));
      if (merging) {
        log.mergeHit(slot, timeMillis, state.getDeltas(i));
      } else {
        log.restoreHit(slot, timeMillis, state.getDeltas(i));
      }
    }
    if (merging && metric.log() != null && namespace.history().has(Feature.COMPLETE_SWAPS)) {
      // Only one range gets the number of pruned hits, but keys of any range may have lost some.
      metric.noteOlderHitsMissing();
    }
  }

  private static void restoreSweep(HitLog log, HitState state) {
    require(
        Integer.bitCount(state.getSweepLength()) == 1
            && state.getSweepLength() > 0
            && state.getSweepSlot() >= 0,
        "the snapshot has an invalid sweep position");
    if (log.highestMillis() == Long.MIN_VALUE) {
      log.restore(
          state.getHighestMillis(),
          state.getPruned(),
          state.getSweepSlot(),
          state.getSweepLength());
    }
  }

  private void addBucket(BucketState state) {
    WindowLevel level = SnapshotFormat.levelOf(state.getWindow());
    long start = NamespaceMerge.checkedStart(metric, level, state.getStartMillis());
    BucketCounts bucket = metric.buckets().forWriting(level, start);
    if (bucket == null) {
      require(merging, "the snapshot has counts older than its retention cutoff");
      return;
    }
    // Every piece of a bucket repeats its revision. A split keeps it only in the first.
    bucket.restoreRevision((merging ? bucket.revision() : 0) + state.getRevision());
    bucket.inherit(
        new CountQuality(
            state.getMaxError(), state.getStandardError(), CountQuality.NOTHING_MISSING));
    if (merging && Strategy.of(state) instanceof HeavyHittersStrategy hitters) {
      hitters.convertExact(bucket, namespace.keys());
    }
    Strategy.of(state).restore(state, bucket, this);
  }

  @Override
  public Strategy strategy() {
    return metric.strategy();
  }

  @Override
  public int checkedSlot(int slot) {
    return SnapshotReader.checkedSlot(namespace, slot);
  }

  @Override
  public void noteCount(long count) {
    absoluteSum = AbsoluteSum.add(absoluteSum, AbsoluteSum.of(count));
  }

  @Override
  public void noteEvicted(int entries) {
    require(merging || entries == 0, "the snapshot has more frequent keys than its capacity");
    metric.restoreStrategy(
        metric.since(), metric.writer().hits(), metric.writer().prunedBesideLog() + entries);
  }
}
