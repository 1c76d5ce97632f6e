package org.tallyring.shardserver.engine.strategy;

import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.topology.window.BucketWidth;

/** Hits at millisecond resolution within a horizon, and exact all-time totals. */
record SlidingWindowStrategy(long horizonMillis) implements Strategy {

  @Override
  public String name() {
    return "sliding_window";
  }

  @Override
  public @Nullable String violation() {
    return horizonMillis >= 1 && horizonMillis <= HitLog.MAX_HORIZON_MILLIS
        ? null
        : Strategy.invalid(
            "sliding_window.horizon_millis", horizonMillis, "1.." + HitLog.MAX_HORIZON_MILLIS);
  }

  @Override
  public BucketWidth bucketWidth() {
    return BucketWidth.MILLISECOND;
  }

  @Override
  public BucketWidth storedWidth() {
    return BucketWidth.MINUTE;
  }

  @Override
  public boolean isExact() {
    return true;
  }

  @Override
  public HitLog newLog(IntSupplier storageFormat) {
    return new HitLog(horizonMillis);
  }
}
