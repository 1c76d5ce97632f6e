package org.tallyring.shardserver.engine.bucket;

import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.LayerReference;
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
    long[] bytes = {0};
    forEachUpTo(
        cutoffs,
        bucket -> bytes[0] += isPageable(bucket, history) ? 0 : bucket.freezableBytes(history));
    return bytes[0];
  }

  /** Whether {@link #freeze} would move a compressed head, which cannot be changed in place. */
  public boolean hasCompressedHead(ToLongFunction<WindowLevel> cutoffs) {
    boolean[] found = {false};
    forEachUpTo(
        cutoffs,
        bucket -> found[0] |= bucket.isCompressed() && bucket.exact().freezableBytes() > 0);
    return found[0];
  }

  /**
   * Turns the heads of buckets into layers. The caller must drop its cursor.
   *
   * @param sets resolves label set slots; null if the slots are key slots
   */
  public void freeze(
      ToLongFunction<WindowLevel> cutoffs, History history, @Nullable LabelSetStore sets) {
    forEachUpTo(
        cutoffs,
        bucket -> {
          // The label sets of exact counts are cleared, so none of their heads can stay.
          if (!isPageable(bucket, history) || (sets != null && bucket.summary() == null)) {
            bucket.freeze(history, sets);
          }
        });
  }

  private void forEachUpTo(ToLongFunction<WindowLevel> cutoffs, Consumer<BucketCounts> action) {
    for (WindowLevel level : WindowLevel.values()) {
      long cutoff = cutoffs.applyAsLong(level);
      for (BucketCounts bucket : buckets.of(level).headMap(cutoff).values()) {
        if (bucket.endMillis() <= cutoff) {
          action.accept(bucket);
        }
      }
    }
  }

  /** Replaces layers with the result of a flush. */
  public void install(LayerFlush flush) {
    buckets.byLevel.forEach(
        ofLevel -> ofLevel.values().forEach(bucket -> bucket.exact().install(flush)));
  }

  /** The heap size of the layers that are not in history files yet. */
  public long frozenBytes() {
    return layers().stream()
        .filter(layer -> layer.reference() == null)
        .mapToLong(Layer::heapBytes)
        .sum();
  }

  /** The layers of all buckets. */
  public List<Layer> layers() {
    List<Layer> layers = new ArrayList<>();
    for (NavigableMap<Long, BucketCounts> ofLevel : buckets.byLevel) {
      for (BucketCounts bucket : ofLevel.values()) {
        if (!bucket.exact().layers().isEmpty()) {
          layers.addAll(bucket.exact().layers());
        }
      }
    }
    return layers;
  }

  /** The references of the layers that are in history files. */
  public Stream<LayerReference> storedLayers() {
    return layers().stream().flatMap(layer -> Stream.ofNullable(layer.reference()));
  }

  /**
   * The heap of the pages, and of the buckets that {@link MetricBuckets#pageOut} would add to them.
   */
  public long pageableBytes(ToLongFunction<WindowLevel> cutoffs, History history) {
    long[] bytes = {buckets.pages == null ? 0 : buckets.pages.heapBytes()};
    forEachUpTo(cutoffs, bucket -> bytes[0] += isPageable(bucket, history) ? bucket.bytes() : 0);
    return bytes[0];
  }

  private boolean isPageable(BucketCounts bucket, History history) {
    return history.isPaging() && buckets.hasPageRoom() && bucket.isSmall();
  }
}
