package org.tallyring.shardserver.engine.bucket;

import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.layer.History;
import org.tallyring.topology.window.WindowLevel;

/**
 * Keeps the {@link BucketTotals} of a metric, so that a measurement visits only the buckets that
 * have changed or crossed a cutoff.
 *
 * <p>A bucket leaves the totals just before it changes, while it still has the size that was added,
 * and returns at the next measurement. So no bucket has to store its last size.
 */
final class RunningTotals {

  /** Identifies a sum. Each has its own cutoffs, which move little between two measurements. */
  enum Scope {
    ALL,
    FREEZABLE,
    PAGEABLE
  }

  /** The totals of the unchanged buckets that start before the bound of their level. */
  private final class Sum {
    final Map<WindowLevel, Long> bounds = new EnumMap<>(WindowLevel.class);
    BucketTotals totals = BucketTotals.NONE;

    long bound(WindowLevel level) {
      return bounds.getOrDefault(level, Long.MIN_VALUE);
    }

    BucketTotals plusIfCovered(BucketCounts bucket, int sign, BucketTotals to) {
      return bucket.startMillis() < bound(bucket.level()) ? to.plus(bucket, sign, history) : to;
    }

    void move(WindowLevel level, long to) {
      long from = bound(level);
      bounds.put(level, to);
      for (BucketCounts bucket :
          buckets.of(level).subMap(Math.min(from, to), Math.max(from, to)).values()) {
        if (!changed.contains(bucket)) {
          totals = totals.plus(bucket, from < to ? 1 : -1, history);
        }
      }
    }
  }

  /** The storage format decides what can be frozen, so the totals are valid only in this one. */
  final int format;

  private final MetricBuckets buckets;
  private final History history;
  private final Map<Scope, Sum> sums = new EnumMap<>(Scope.class);
  private final Set<BucketCounts> changed = new LinkedHashSet<>();
  private final Consumer<BucketCounts> onChange = this::exclude;

  RunningTotals(MetricBuckets buckets, History history) {
    this.buckets = buckets;
    this.history = history;
    format = history.format();
    buckets.unpaged().forEach(this::include);
  }

  void add(BucketCounts bucket) {
    changed.add(bucket);
  }

  void remove(BucketCounts bucket) {
    bucket.beforeChange();
    changed.remove(bucket);
  }

  /** The totals of the buckets that end by the cutoff of their level. */
  BucketTotals upTo(Scope scope, ToLongFunction<WindowLevel> cutoffs) {
    List<BucketCounts> due = List.copyOf(changed);
    changed.clear();
    due.forEach(this::include);
    Sum sum = sums.computeIfAbsent(scope, absent -> new Sum());
    for (WindowLevel level : WindowLevel.values()) {
      sum.move(level, buckets.boundOf(level, cutoffs.applyAsLong(level)));
    }
    BucketTotals totals = sum.totals;
    for (BucketCounts bucket : changed) {
      totals = sum.plusIfCovered(bucket, 1, totals);
    }
    return totals;
  }

  private void include(BucketCounts bucket) {
    if (bucket.exact().mayResizeSilently()) {
      changed.add(bucket);
    } else {
      sums.values().forEach(sum -> sum.totals = sum.plusIfCovered(bucket, 1, sum.totals));
      bucket.onNextChange(onChange);
    }
  }

  private void exclude(BucketCounts bucket) {
    sums.values().forEach(sum -> sum.totals = sum.plusIfCovered(bucket, -1, sum.totals));
    changed.add(bucket);
  }
}
