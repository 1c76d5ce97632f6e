package org.tallyring.shardserver.engine.counts;

import java.util.PriorityQueue;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.tallyring.topology.window.WindowLevel;

/**
 * The queue of a namespace's buckets that await compression, earliest due first.
 *
 * <p>A bucket is due when the watermark is well past its end, since few events are that late. A
 * later event decompresses the bucket and restarts the delay, so that a trickle of late events does
 * not decode and encode it for every batch.
 *
 * <p>One batch compresses for about 0.5 ms at most, and a large bucket takes several batches. So a
 * large bucket, a watermark jump or an out-of-order import delays compression, not the writer.
 */
public final class UncompressedBuckets {

  /** How far the watermark must advance past a bucket's end, or since its decompression. */
  public static final long SEAL_AFTER_MILLIS = 600_000;

  /** The approximate limit of counts compressed per batch. */
  private static final int MAX_COUNTS_PER_BATCH = 1 << 15;

  private record Queued(BucketCounts bucket, long idleSinceMillis) {}

  private final PriorityQueue<Queued> buckets =
      new PriorityQueue<>((one, other) -> Long.compare(one.idleSinceMillis, other.idleSinceMillis));

  private long watermarkMillis = Long.MIN_VALUE;
  private int added;

  /** The bucket that the last call left partly compressed. */
  private @Nullable BucketCounts partlyCompressed;

  /** Whether this many buckets were created since the last call that returned true. */
  public boolean takeAdded(int atLeast) {
    boolean enough = added >= atLeast;
    added = enough ? 0 : added;
    return enough;
  }

  public void addNew(BucketCounts bucket) {
    added++;
    // The all-time bucket never becomes idle.
    if (bucket.level() != WindowLevel.ALL) {
      buckets.add(new Queued(bucket, bucket.endMillis()));
    }
  }

  /** Queues a bucket that is about to be decompressed. */
  public void requeue(BucketCounts bucket) {
    // A flush also leaves open buckets compressed. Like new ones, they are idle only after their
    // end.
    if (bucket.level() != WindowLevel.ALL) {
      buckets.add(new Queued(bucket, Math.max(watermarkMillis, bucket.endMillis())));
    }
  }

  /** Compresses some of the buckets that are due, and returns whether any was due. */
  public boolean compress(long newWatermarkMillis) {
    watermarkMillis = newWatermarkMillis;
    int left = MAX_COUNTS_PER_BATCH;
    Queued first = buckets.peek();
    boolean any = false;
    while (first != null
        && left > 0
        && watermarkMillis - SEAL_AFTER_MILLIS >= first.idleSinceMillis) {
      any = true;
      if (first.bucket == partlyCompressed && !first.bucket.exact().isCompressing()) {
        // An addition restarted it. Requeue it, or a trickle of writes would block the queue.
        partlyCompressed = null;
        buckets.remove();
        requeue(first.bucket);
        first = buckets.peek();
        continue;
      }
      first.bucket.beforeChange();
      left -= first.bucket.exact().compress(left);
      if (first.bucket.exact().isCompressing()) {
        partlyCompressed = first.bucket;
        break;
      }
      partlyCompressed = null;
      buckets.remove();
      first = buckets.peek();
    }
    return any;
  }

  /** Removes the buckets before the retention cutoffs. */
  public void retire(RetentionCutoffs cutoffs) {
    buckets.removeIf(queued -> queued.bucket.endMillis() <= cutoffs.of(queued.bucket.level()));
  }

  /** Removes the buckets that a flush has left compressed. */
  public void removeCompressed() {
    buckets.removeIf(queued -> queued.bucket.isCompressed());
  }

  public void remove(Set<BucketCounts> discarded) {
    buckets.removeIf(queued -> discarded.contains(queued.bucket));
  }
}
