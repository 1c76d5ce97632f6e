package org.tallyring.shardserver.engine.bucket;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.slot.CountQuality;
import org.tallyring.shardserver.engine.slot.LayeredCounts;
import org.tallyring.shardserver.engine.slot.NegatedCounts;
import org.tallyring.shardserver.engine.slot.SlotCounts;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/*
 * Every increment is counted at all levels, so the last 24 hours by the minute can be read as 23
 * hours and 60 minutes instead of 1,440 minutes. Counts are sums, so buckets can also be
 * subtracted. At 10:30 the last 24 hours are
 *
 * today + yesterday - yesterday's 10 hours up to 10:00 - the 30 minutes up to 10:30.
 *
 * At each boundary and level, the cover uses whichever needs fewer buckets: adding the finer
 * buckets inside the span, or adding one more coarser bucket and subtracting the finer ones
 * outside. A span usually ends now, with nothing after it to subtract. A day then needs at most 2
 * days, 12 hours and 30 minutes, and half of that on average.
 *
 * The result is exact if all buckets are retained and exact. Intermediate 64-bit overflows cancel
 * out.
 */

/** Expresses an interval's counts as a sum and difference of few buckets. */
public final class BucketSum {

  private final MetricBuckets buckets;
  private final List<SlotCounts> parts = new ArrayList<>();
  private boolean exact = true;

  private BucketSum(MetricBuckets buckets) {
    this.buckets = buckets;
  }

  /** The parts whose sum is the interval's counts, or null if some are not exact. */
  public static @Nullable List<SlotCounts> of(MetricBuckets buckets, Interval interval) {
    BucketSum sum = new BucketSum(buckets);
    sum.cover(interval.level(), interval.startMillis(), interval.endMillis());
    return sum.exact ? sum.parts : null;
  }

  private void cover(WindowLevel level, long start, long end) {
    if (level.compareTo(WindowLevel.MONTH) < 0) {
      WindowLevel coarser = WindowLevel.values()[level.ordinal() + 1];
      long first = coarseStart(level, coarser, start, end);
      long last = coarseEnd(level, coarser, start, end);
      int withCoarser =
          size(level, start, first) + size(coarser, first, last) + size(level, last, end);
      if (first < last && withCoarser < size(level, start, end)) {
        add(level, start, first);
        cover(coarser, first, last);
        add(level, last, end);
        return;
      }
    }
    add(level, start, end);
  }

  /**
   * The start of the coarser buckets: {@code start} rounded up, or down if that needs fewer
   * buckets.
   */
  private long coarseStart(WindowLevel level, WindowLevel coarser, long start, long end) {
    long after = buckets.width().endAtOrAfter(coarser, Math.max(start, buckets.edge(coarser)));
    long before = buckets.width().start(coarser, start);
    boolean retained = before >= buckets.edge(coarser) && before >= buckets.edge(level);
    return retained
            && size(level, before, start)
                < size(level, start, Math.max(start, Math.min(after, end)))
        ? before
        : after;
  }

  /**
   * The end of the coarser buckets: {@code end} rounded down, or up if that needs fewer buckets.
   */
  private long coarseEnd(WindowLevel level, WindowLevel coarser, long start, long end) {
    long before = buckets.width().start(coarser, end);
    long after = buckets.width().endAtOrAfter(coarser, end);
    return size(level, end, after) < size(level, Math.max(before, start), end) ? after : before;
  }

  /** The number of buckets between two times, in either order. */
  private int size(WindowLevel level, long one, long other) {
    return buckets.between(level, Math.min(one, other), Math.max(one, other)).size();
  }

  /** Adds the buckets between two times, or subtracts them if {@code end < start}. */
  private void add(WindowLevel level, long start, long end) {
    if (start < end) {
      addAll(buckets.between(level, start, end), false);
    } else if (end < start) {
      addAll(buckets.between(level, end, start), true);
    }
  }

  private void addAll(Collection<BucketCounts> selected, boolean negated) {
    for (BucketCounts bucket : selected) {
      exact &= bucket.quality().equals(CountQuality.EXACT);
      parts.add(negated ? negate(bucket.counts()) : bucket.counts());
    }
  }

  private static SlotCounts negate(SlotCounts counts) {
    return counts instanceof LayeredCounts layered ? layered.negated() : new NegatedCounts(counts);
  }
}
