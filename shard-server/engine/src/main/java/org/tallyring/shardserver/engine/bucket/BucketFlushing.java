package org.tallyring.shardserver.engine.bucket;

import java.util.List;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.bucket.RunningTotals.Scope;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.counts.LabelSetStore;
import org.tallyring.shardserver.engine.layer.History;
import org.tallyring.shardserver.engine.layer.Layer;
import org.tallyring.shardserver.engine.layer.LayerFlush;
import org.tallyring.topology.window.WindowLevel;

/** Measures and freezes the buckets of a metric for a flush, and lists the layers that result. */
public record BucketFlushing(MetricBuckets buckets) {

  /**
   * The heap that {@link #freeze} would move into layers.
   *
   * @param cutoffs for each level, the latest end of a bucket that may be frozen
   */
  public long freezableBytes(ToLongFunction<WindowLevel> cutoffs, History history) {
    BucketTotals totals = buckets.totals(Scope.FREEZABLE, cutoffs);
    return totals.freezableBytes() - (canPage(history) ? totals.smallFreezableBytes() : 0);
  }

  /** Whether {@link #freeze} would move a compressed head, which cannot be changed in place. */
  public boolean hasCompressedHead(ToLongFunction<WindowLevel> cutoffs) {
    return buckets.endingBy(cutoffs).stream()
        .anyMatch(bucket -> bucket.isCompressed() && bucket.exact().freezableBytes() > 0);
  }

  /**
   * Turns the heads of buckets into layers. The caller must drop its cursor.
   *
   * @param sets resolves label set slots; null if the slots are key slots
   */
  public void freeze(
      ToLongFunction<WindowLevel> cutoffs, History history, @Nullable LabelSetStore sets) {
    buckets.running = null;
    for (BucketCounts bucket : buckets.endingBy(cutoffs)) {
      // The label sets of exact counts are cleared, so none of their heads can stay.
      if (!(canPage(history) && bucket.isSmall()) || (sets != null && bucket.summary() == null)) {
        bucket.freeze(history, sets);
      }
    }
  }

  /** Replaces layers with the result of a flush. */
  public void install(LayerFlush flush) {
    buckets.running = null;
    buckets.unpaged().forEach(bucket -> bucket.exact().install(flush));
  }

  /** The layers of all buckets. */
  public List<Layer> layers() {
    return buckets.unpaged().stream().flatMap(bucket -> bucket.exact().layers().stream()).toList();
  }

  /**
   * The heap of the pages, and of the buckets that {@link MetricBuckets#pageOut} would add to them.
   */
  public long pageableBytes(ToLongFunction<WindowLevel> cutoffs, History history) {
    return (buckets.pages == null ? 0 : buckets.pages.heapBytes())
        + (canPage(history) ? buckets.totals(Scope.PAGEABLE, cutoffs).smallHeapBytes() : 0);
  }

  private boolean canPage(History history) {
    return history.isPaging() && buckets.hasPageRoom();
  }
}
