package org.tallyring.shardserver.engine.strategy;

import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.history.Feature;
import org.tallyring.topology.window.BucketWidth;

/**
 * Exact counts in buckets; the default strategy.
 *
 * @param horizonMillis how long hits are retained for quotas; 0 for not at all
 */
public record FixedWindowStrategy(BucketWidth bucketWidth, long horizonMillis) implements Strategy {

  @Override
  public String name() {
    return "fixed_window";
  }

  @Override
  public @Nullable String violation() {
    // A quota reads the hits back to the start of its first bucket.
    long longest = bucketWidth.millis() > HitLog.SLACK_MILLIS ? 0 : HitLog.MAX_HORIZON_MILLIS;
    String rule = "0.." + HitLog.MAX_HORIZON_MILLIS + ", with a bucket of at most 5m";
    return horizonMillis >= 0 && horizonMillis <= longest
        ? null
        : Strategy.invalid("fixed_window.horizon_millis", horizonMillis, rule);
  }

  @Override
  public @Nullable HitLog newLog(IntSupplier storageFormat) {
    // Events ahead of the clock can use up the slack, so a quota's first bucket needs a margin.
    return horizonMillis == 0
        ? null
        : new HitLog(
            horizonMillis,
            () -> Feature.EXTENDED_HITS.isIn(storageFormat.getAsInt()) ? bucketWidth.millis() : 0);
  }

  @Override
  public boolean isExact() {
    return true;
  }

  @Override
  public boolean convertsLazily() {
    return true;
  }
}
