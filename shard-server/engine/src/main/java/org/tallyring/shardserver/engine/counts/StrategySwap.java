package org.tallyring.shardserver.engine.counts;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.strategy.HitLog;
import org.tallyring.shardserver.engine.strategy.Strategy;
import org.tallyring.topology.window.BucketWidth;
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

  /** Whether all counts are lost, because distinct users and increments are not convertible. */
  public boolean beginsAfresh() {
    return from instanceof Strategy.Distinct || to instanceof Strategy.Distinct;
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
    if (isAdditive(from) && isAdditive(to)) {
      buckets.changeWidth(to.bucketWidth(), freshMillis);
      return since;
    }
    if (from instanceof Strategy.HeavyHitters && to instanceof Strategy.HeavyHitters) {
      List<BucketCounts> oldBuckets = buckets.sorted();
      buckets.clear(to.bucketWidth());
      oldBuckets.forEach(old -> convertFrom(old, old.level(), old.startMillis()));
      return since;
    }
    BucketCounts oldTotal = buckets.find(WindowLevel.ALL, 0);
    buckets.clear(storedWidth(to));
    if (oldTotal != null && !beginsAfresh()) {
      convertFrom(oldTotal, WindowLevel.ALL, 0);
    }
    return new CountedSince(
        beginsAfresh() ? freshMillis : since.totalMillis(),
        convertHits(oldLog, newLog, since.windowsMillis(), freshMillis));
  }

  private long convertHits(
      @Nullable HitLog oldLog, @Nullable HitLog newLog, long sinceMillis, long freshMillis) {
    if (oldLog == null || (newLog == null && !isAdditive(to))) {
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

  private void convertFrom(BucketCounts old, WindowLevel level, long startMillis) {
    Objects.requireNonNull(buckets.forWriting(level, startMillis)).convertFrom(old, to, keys);
  }

  /** The base resolution of a strategy's buckets. A sliding window's hits do not use it. */
  public static BucketWidth storedWidth(Strategy strategy) {
    return strategy instanceof Strategy.SlidingWindow ? BucketWidth.MINUTE : strategy.bucketWidth();
  }

  /** Whether a strategy's buckets hold additive counts per slot. */
  private static boolean isAdditive(Strategy strategy) {
    return strategy instanceof Strategy.FixedWindow || strategy instanceof Strategy.Morris;
  }
}
