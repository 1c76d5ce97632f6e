package org.tallyring.shardserver.engine.counts;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.tallyring.topology.window.WindowLevel;

/**
 * Stands on the buckets of one metric, one of each level, that hold one moment. Increments come
 * mostly in the order of time, so that it seldom moves. Before its first move, and after {@link
 * #drop}, it is nowhere.
 */
public final class BucketCursor {

  private static final WindowLevel[] LEVELS = WindowLevel.values();

  private final MetricBuckets buckets;

  /** By level; null where the bucket of that moment is not kept. */
  public final @Nullable BucketCounts[] current = new BucketCounts[LEVELS.length];

  private final long[] startMillis = new long[LEVELS.length];
  private final long[] endMillis = new long[LEVELS.length];
  private boolean isSomewhere;

  /** A cursor that is nowhere yet. */
  public BucketCursor(MetricBuckets buckets) {
    this.buckets = buckets;
  }

  /**
   * Moves to the buckets that contain a time.
   *
   * @param finest the finest level that the metric counts in buckets
   */
  public void moveTo(long timeMillis, WindowLevel finest) {
    // Minutes lie within hours, hours within days, and so on: a level whose bucket still contains
    // the time ends the search.
    for (int i = 0; i < LEVELS.length; i++) {
      if (isSomewhere && timeMillis < endMillis[i] && timeMillis >= startMillis[i]) {
        return;
      }
      WindowLevel level = LEVELS[i];
      startMillis[i] = buckets.width().start(level, timeMillis);
      endMillis[i] = buckets.width().end(level, startMillis[i]);
      current[i] = level.compareTo(finest) < 0 ? null : buckets.forWriting(level, startMillis[i]);
    }
    isSomewhere = true;
  }

  /** The start of the bucket of a level, whether it is kept or not. */
  public long startMillis(WindowLevel level) {
    return startMillis[level.ordinal()];
  }

  /** Its end. */
  public long endMillis(WindowLevel level) {
    return endMillis[level.ordinal()];
  }

  /** Leaves the buckets: some were retired or sealed. */
  public void drop() {
    isSomewhere = false;
    Arrays.fill(current, null);
  }
}
