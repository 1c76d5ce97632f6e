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
 * Turns what one strategy has counted into what another goes on with.
 *
 * <p>Between exact buckets and Morris's counters nothing changes at once: each bucket is converted
 * when it is next added to, and finest ones of another length are folded or begin afresh. Otherwise
 * totals are kept where both strategies count increments, hits become the buckets that they lie in,
 * and the rest begins afresh.
 */
public final class StrategySwap {

  /**
   * Event times before which counts are missing, or {@link CountQuality#NOTHING_MISSING}.
   *
   * @param totalMillis for counts of all time
   * @param windowsMillis for those of every other level
   */
  public record CountedSince(long totalMillis, long windowsMillis) {

    public static final CountedSince EVER =
        new CountedSince(CountQuality.NOTHING_MISSING, CountQuality.NOTHING_MISSING);

    /** For counts put together with others, of which these times are true. */
    public CountedSince with(long otherTotalMillis, long otherWindowsMillis) {
      return new CountedSince(
          Math.max(totalMillis, otherTotalMillis), Math.max(windowsMillis, otherWindowsMillis));
    }
  }

  private final Strategy from;
  private final Strategy to;
  private final MetricBuckets buckets;
  private final KeyTable keys;

  /**
   * A swap of one metric.
   *
   * @param buckets the metric's, which are converted in place
   */
  public StrategySwap(Strategy from, Strategy to, MetricBuckets buckets, KeyTable keys) {
    this.from = from;
    this.to = to;
    this.buckets = buckets;
    this.keys = keys;
  }

  /** Whether nothing that was counted can be kept, as users are no increments. */
  public boolean beginsAfresh() {
    return from instanceof Strategy.Distinct || to instanceof Strategy.Distinct;
  }

  /**
   * Converts the counts.
   *
   * @param oldLog the hits so far, if the old strategy keeps hits
   * @param newLog where they go, if the new one does
   * @param since from when on the old counts were whole
   * @param freshMillis whatever comes from this event time on, only the new strategy will count
   * @return from when on the new counts are whole
   */
  public CountedSince convert(
      @Nullable HitLog oldLog, @Nullable HitLog newLog, CountedSince since, long freshMillis) {
    if (isSummed(from) && isSummed(to)) {
      buckets.cut(to.bucketWidth(), freshMillis);
      return since;
    }
    if (from instanceof Strategy.HeavyHitters && to instanceof Strategy.HeavyHitters) {
      List<BucketCounts> oldBuckets = buckets.sorted();
      buckets.clear(to.bucketWidth());
      oldBuckets.forEach(old -> takeOver(old, old.level(), old.startMillis()));
      return since;
    }
    BucketCounts oldTotal = buckets.find(WindowLevel.ALL, 0);
    buckets.clear(storedWidth(to));
    if (oldTotal != null && !beginsAfresh()) {
      takeOver(oldTotal, WindowLevel.ALL, 0);
    }
    return new CountedSince(
        beginsAfresh() ? freshMillis : since.totalMillis(),
        convertHits(oldLog, newLog, since.windowsMillis(), freshMillis));
  }

  private long convertHits(
      @Nullable HitLog oldLog, @Nullable HitLog newLog, long sinceMillis, long freshMillis) {
    if (oldLog == null || (newLog == null && !isSummed(to))) {
      return freshMillis;
    }
    oldLog.forEachHit(newLog == null ? this::addToWindows : newLog::add);
    // What a longer horizon would have kept is missing, if anything is.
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

  private void takeOver(BucketCounts old, WindowLevel level, long startMillis) {
    Objects.requireNonNull(buckets.forWriting(level, startMillis)).takeOver(old, to, keys);
  }

  /** How long the finest buckets are that a strategy counts in; hits need none. */
  public static BucketWidth storedWidth(Strategy strategy) {
    return strategy instanceof Strategy.SlidingWindow ? BucketWidth.MINUTE : strategy.bucketWidth();
  }

  /** Whether a strategy's counts in buckets are sums by slot. */
  private static boolean isSummed(Strategy strategy) {
    return strategy instanceof Strategy.FixedWindow || strategy instanceof Strategy.Morris;
  }
}
