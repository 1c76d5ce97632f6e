package org.tallyring.shardserver.engine.bucket;

import org.tallyring.proto.internal.v1.LayerReference;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.layer.History;
import org.tallyring.shardserver.engine.layer.Layer;
import org.tallyring.shardserver.engine.layer.StoredLayer;

/**
 * The summed sizes of some buckets outside pages.
 *
 * @param smallHeapBytes the part of the heap that belongs to small buckets
 * @param frozenBytes the heap of the layers that are not in history files yet
 * @param unsettledLayers the layers that a flush must still write or rewrite
 */
public record BucketTotals(
    long heapBytes,
    long smallHeapBytes,
    long freezableBytes,
    long smallFreezableBytes,
    long frozenBytes,
    long diskBytes,
    int layers,
    int unsettledLayers) {

  static final BucketTotals NONE = new BucketTotals(0, 0, 0, 0, 0, 0, 0, 0);

  /** Adds a bucket, or subtracts it if the sign is -1. */
  BucketTotals plus(BucketCounts bucket, int sign, History history) {
    long heap = sign * bucket.bytes();
    long freezable = sign * bucket.freezableBytes(history);
    boolean small = bucket.isSmall();
    long frozen = 0;
    long disk = 0;
    int unsettled = 0;
    for (Layer layer : bucket.exact().layers()) {
      LayerReference stored = layer.reference();
      frozen += stored == null ? layer.heapBytes() : 0;
      disk += stored == null ? 0 : stored.getLength();
      unsettled += layer instanceof StoredLayer ? 0 : 1;
    }
    return new BucketTotals(
        heapBytes + heap,
        smallHeapBytes + (small ? heap : 0),
        freezableBytes + freezable,
        smallFreezableBytes + (small ? freezable : 0),
        frozenBytes + sign * frozen,
        diskBytes + sign * disk,
        layers + sign * bucket.exact().layers().size(),
        unsettledLayers + sign * unsettled);
  }
}
