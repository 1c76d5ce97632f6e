package org.tallyring.shardserver.engine.state;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.bucket.MetricBuckets;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.topology.window.WindowLevel;

/**
 * Caches the buckets of one metric, one per level, that contain a timestamp. Increments arrive
 * mostly in time order, so the cursor rarely moves. It is unpositioned before the first move and
 * after {@link #drop}.
 */
final class BucketCursor {

  private static final WindowLevel[] LEVELS = WindowLevel.values();

  private final MetricBuckets buckets;

  /** Indexed by level; null where the bucket is not retained. */
  final @Nullable BucketCounts[] current = new BucketCounts[LEVELS.length];

  private final long[] startMillis = new long[LEVELS.length];
  private final long[] endMillis = new long[LEVELS.length];
  private boolean isPositioned;

  BucketCursor(MetricBuckets buckets) {
    this.buckets = buckets;
  }

  /**
   * Moves to the buckets that contain a time.
   *
   * @param finest the finest level that the metric counts in buckets
   */
  void moveTo(long timeMillis, WindowLevel finest) {
    // Levels nest, so the search ends at the first level whose bucket still contains the time.
    for (int i = 0; i < LEVELS.length; i++) {
      if (isPositioned && timeMillis < endMillis[i] && timeMillis >= startMillis[i]) {
        return;
      }
      WindowLevel level = LEVELS[i];
      startMillis[i] = buckets.width().start(level, timeMillis);
      endMillis[i] = buckets.width().end(level, startMillis[i]);
      current[i] = level.compareTo(finest) < 0 ? null : buckets.forWriting(level, startMillis[i]);
    }
    isPositioned = true;
  }

  /** The start of a level's current bucket, even if it is not retained. */
  long startMillis(WindowLevel level) {
    return startMillis[level.ordinal()];
  }

  long endMillis(WindowLevel level) {
    return endMillis[level.ordinal()];
  }

  /** Resets the cursor. Required after buckets have expired or been compressed. */
  void drop() {
    isPositioned = false;
    Arrays.fill(current, null);
  }
}
