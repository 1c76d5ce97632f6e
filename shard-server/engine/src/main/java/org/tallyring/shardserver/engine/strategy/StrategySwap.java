package org.tallyring.shardserver.engine.strategy;

import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.bucket.MetricBuckets;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.counts.RetentionCutoffs;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.slot.CountQuality;
import org.tallyring.topology.window.WindowLevel;

/**
 * Converts a metric's counts when its strategy changes.
 *
 * <p>Between exact and Morris counts, each bucket is converted lazily on its next addition. If the
 * base resolution changes, those buckets are merged or dropped. For other swaps, all-time totals
 * are preserved if both strategies count increments, a sliding window's hits are added to their
 * buckets, and the rest starts empty.
 */
public final class StrategySwap {

  /**
   * Event times before which counts are missing, or {@link CountQuality#NOTHING_MISSING}.
   *
   * @param totalMillis for all-time counts
   * @param windowsMillis for all other levels
   */
  public record CountedSince(long totalMillis, long windowsMillis) {

    public static final CountedSince COMPLETE =
        new CountedSince(CountQuality.NOTHING_MISSING, CountQuality.NOTHING_MISSING);

    /** The times that apply after a merge with other counts: the later of each pair. */
    public CountedSince with(long otherTotalMillis, long otherWindowsMillis) {
      return new CountedSince(
          Math.max(totalMillis, otherTotalMillis), Math.max(windowsMillis, otherWindowsMillis));
    }
  }

  private final Strategy from;
  private final Strategy to;
  private final MetricBuckets buckets;
  private final KeyTable keys;

  /** The buckets are converted in place. */
  public StrategySwap(Strategy from, Strategy to, MetricBuckets buckets, KeyTable keys) {
    this.from = from;
    this.to = to;
    this.buckets = buckets;
    this.keys = keys;
  }

  /** Whether all counts are lost, because one of the strategies does not sum deltas. */
  public boolean beginsAfresh() {
    return !from.sumsDeltas() || !to.sumsDeltas();
  }

  /**
   * Converts the counts.
   *
   * @param oldLog the hits so far, if the old strategy is a sliding window
   * @param newLog receives the hits, if the new strategy is one
   * @param since the times from which the old counts are complete
   * @param freshMillis increments from this event time on are counted only by the new strategy
   * @return the times from which the new counts are complete
   */
  public CountedSince convert(
      @Nullable HitLog oldLog, @Nullable HitLog newLog, CountedSince since, long freshMillis) {
    if (from.convertsLazily() && to.convertsLazily()) {
      buckets.changeWidth(to.bucketWidth(), freshMillis);
      return since;
    }
    if (to.convertsAllBucketsOf(from)) {
      buckets.restoreFinestFrom(RetentionCutoffs.NONE);
      buckets.update(this::convertInPlace);
      return since;
    }
    BucketCounts oldTotal = buckets.find(WindowLevel.ALL, 0);
    buckets.clear(to.storedWidth());
    if (oldTotal != null && !beginsAfresh()) {
      convertBucket(oldTotal);
    }
    return new CountedSince(
        beginsAfresh() ? freshMillis : since.totalMillis(),
        convertHits(oldLog, newLog, since.windowsMillis(), freshMillis));
  }

  /**
   * Swaps from heavy hitters, and keeps all exact buckets. Only open sketches are converted,
   * because all of them may not fit in the heap. A closed one keeps its size. If the new strategy
   * has no sketches, it is emptied, and its error bound covers that.
   */
  public void convertOpenSketches(long freshMillis) {
    BucketCounts total = buckets.find(WindowLevel.ALL, 0);
    FrequentKeys allTime = total == null ? null : HeavyHittersStrategy.sketchIn(total);
    // Deltas are positive, so no count exceeds the highest of all time.
    CountQuality emptied =
        total == null || allTime == null
            ? CountQuality.EXACT
            : total
                .quality()
                .plus(
                    CountQuality.withMaxError(
                        allTime.best(1).stream().mapToLong(FrequentKeys.Entry::count).sum()));
    buckets.update(bucket -> {
      if (bucket.summary() == null) {
        return;
      }
      if (bucket.level() == WindowLevel.ALL || bucket.interval().endMillis() >= freshMillis) {
        convertInPlace(bucket);
      } else if (to.usesSlots()) {
        bucket.takeCountsOf(new BucketCounts(bucket.interval()));
        bucket.inherit(emptied);
      }
    });
    buckets.changeWidth(to.bucketWidth(), freshMillis);
  }

  /**
   * Adds the exact base buckets of a recent span as hits at their ends. Must precede {@link
   * #convert}.
   */
  public void addBucketsAsHits(HitLog log, long spanMillis, long watermarkMillis) {
    long start = watermarkMillis - Math.min(spanMillis, log.horizonMillis()) - HitLog.SLACK_MILLIS;
    buckets.forEach(bucket -> {
      if (bucket.level() == WindowLevel.MINUTE && bucket.interval().endMillis() > start) {
        long time = Math.min(bucket.interval().endMillis() - 1, watermarkMillis);
        bucket.counts().forEachRising((slot, count) -> log.add(slot, time, count));
      }
    });
  }

  private long convertHits(
      @Nullable HitLog oldLog, @Nullable HitLog newLog, long sinceMillis, long freshMillis) {
    if (oldLog == null || (newLog == null && !to.convertsLazily())) {
      return freshMillis;
    }
    oldLog.forEachHit(newLog == null ? this::addToWindows : newLog::add);
    // If the old log has pruned anything, hits before its horizon are missing.
    return oldLog.pruned() == 0 ? sinceMillis : Math.max(sinceMillis, oldLog.floorMillis());
  }

  private void addToWindows(int slot, long timeMillis, long delta) {
    for (WindowLevel level : WindowLevel.values()) {
      BucketCounts bucket =
          level == WindowLevel.ALL
              ? null
              : buckets.forWriting(level, buckets.width().start(level, timeMillis));
      if (bucket != null) {
        bucket.addOne(slot, delta);
      }
    }
  }

  private void convertInPlace(BucketCounts bucket) {
    BucketCounts converted = new BucketCounts(bucket.interval());
    to.convert(bucket, converted, keys);
    bucket.takeCountsOf(converted);
  }

  private void convertBucket(BucketCounts old) {
    BucketCounts bucket =
        Objects.requireNonNull(buckets.forWriting(old.level(), old.startMillis()));
    bucket.restoreRevision(old.revision());
    to.convert(old, bucket, keys);
  }
}
