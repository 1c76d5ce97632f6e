package org.tallyring.shardserver.engine.snapshot;

import static org.tallyring.shardserver.engine.state.SnapshotChecks.require;
import static org.tallyring.shardserver.engine.state.SnapshotChecks.requireEqual;

import com.google.protobuf.ByteString;
import org.tallyring.proto.internal.v1.SnapshotStrategy;
import org.tallyring.proto.internal.v1.SnapshotStrategy.BucketState;
import org.tallyring.proto.internal.v1.SnapshotStrategy.HitState;
import org.tallyring.proto.internal.v1.SnapshotStrategy.MetricState;
import org.tallyring.proto.internal.v1.SnapshotStrategy.MorrisCounters;
import org.tallyring.proto.internal.v1.SnapshotStrategy.UserSketches;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.counts.CountQuality;
import org.tallyring.shardserver.engine.counts.DistinctCounts;
import org.tallyring.shardserver.engine.counts.MorrisCounts;
import org.tallyring.shardserver.engine.counts.SnapshotFormat;
import org.tallyring.shardserver.engine.counts.StrategySwap.CountedSince;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.shardserver.engine.strategy.FrequentKeys;
import org.tallyring.shardserver.engine.strategy.HitLog;
import org.tallyring.shardserver.engine.strategy.MorrisScale;
import org.tallyring.shardserver.engine.strategy.UserSketch;

/**
 * Reads and validates the output of {@link StrategyWriter}. The data structures themselves reject
 * out-of-range parameters.
 */
final class StrategyReader {

  private final MetricCounts metric;
  private final int slots;

  /**
   * Creates a reader for a metric.
   *
   * @param slots the number of key slots in the namespace
   */
  StrategyReader(MetricCounts metric, int slots) {
    this.metric = metric;
    this.slots = slots;
  }

  /**
   * Reads one piece.
   *
   * @throws IllegalArgumentException if it is corrupt
   */
  void read(SnapshotStrategy piece) {
    switch (piece.getContentCase()) {
      case METRIC -> readMetric(piece.getMetric());
      case BUCKET -> readBucket(piece.getBucket());
      case HITS -> readHits(piece.getHits());
      case CONTENT_NOT_SET ->
          throw new IllegalArgumentException("the snapshot has a strategy of an unknown type");
    }
  }

  private void readMetric(MetricState state) {
    metric.restoreStrategy(
        new CountedSince(state.getTotalSinceMillis(), state.getSinceMillis()),
        state.getHits(),
        state.getPruned());
    metric.buckets().restoreFinestFrom(state.getFinestFromMillis());
    if (state.getHasGaps()) {
      metric.noteGaps();
    }
  }

  private void readHits(HitState state) {
    HitLog log = metric.log();
    if (log == null) {
      throw new IllegalArgumentException(
          "the snapshot has hits of a metric without a sliding window");
    }
    int count = state.getSlotsCount();
    requireEqual("agesMillis", state.getAgesMillisCount(), count);
    requireEqual("deltas", state.getDeltasCount(), count);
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
    for (int i = 0; i < count; i++) {
      log.restoreHit(
          checkedSlot(state.getSlots(i)),
          state.getHighestMillis() - state.getAgesMillis(i),
          state.getDeltas(i));
    }
  }

  private void readBucket(BucketState state) {
    // The bucket rejects a start that is not a bucket boundary.
    BucketCounts bucket =
        metric
            .buckets()
            .forWriting(SnapshotFormat.levelOf(state.getWindow()), state.getStartMillis());
    if (bucket == null) {
      throw new IllegalArgumentException("the snapshot has counts older than its retention cutoff");
    }
    bucket.restoreRevision(state.getRevision());
    bucket.restoreInheritedQuality(
        new CountQuality(
            state.getMaxError(), state.getStandardError(), CountQuality.NOTHING_MISSING));
    switch (state.getCountsCase()) {
      case MORRIS -> readMorris(bucket, state.getMorris());
      case FREQUENT -> readFrequent(bucket, state.getFrequent());
      case USERS -> readUsers(bucket, state.getUsers());
      case COUNTS_NOT_SET -> {}
    }
  }

  private void readMorris(BucketCounts bucket, MorrisCounters state) {
    MorrisCounts counts = bucket.restoreMorris(state.getBase());
    requireEqual("exponents", state.getExponentsCount(), state.getSlotsCount());
    for (int i = 0; i < state.getSlotsCount(); i++) {
      int exponent = state.getExponents(i);
      require(
          exponent >= 0 && exponent <= MorrisScale.MAX_EXPONENT,
          "the snapshot has an exponent of more than two bytes");
      counts.restore(checkedSlot(state.getSlots(i)), (char) exponent);
    }
  }

  private void readFrequent(BucketCounts bucket, SnapshotStrategy.FrequentKeys state) {
    FrequentKeys frequent = bucket.frequent(state.getMapSize());
    frequent.restore(state.getMaxError());
    requireEqual("counts", state.getCountsCount(), state.getKeyLengthsCount());
    ByteString keys = state.getKeys();
    int start = 0;
    for (int i = 0; i < state.getKeyLengthsCount(); i++) {
      int length = state.getKeyLengths(i);
      require(length >= 0 && length <= keys.size() - start, "the snapshot's keys are truncated");
      byte[] key = keys.substring(start, start + length).toByteArray();
      int dropped = frequent.add(ByteString.copyFrom(key), state.getCounts(i));
      require(dropped == 0, "the snapshot has more frequent keys than its capacity");
      start += length;
    }
    requireEqual("keys", start, keys.size());
  }

  private void readUsers(BucketCounts bucket, UserSketches state) {
    DistinctCounts counts = bucket.distinct(state.getLog2Registers());
    requireEqual("sketches", state.getSketchesCount(), state.getSlotsCount());
    for (int i = 0; i < state.getSlotsCount(); i++) {
      UserSketch sketch = UserSketch.fromBytes(state.getSketches(i));
      counts.restore(checkedSlot(state.getSlots(i)), sketch);
    }
  }

  private int checkedSlot(int slot) {
    require(slot >= 0 && slot < slots, "the snapshot has counts of an unknown key");
    return slot;
  }
}
