package org.tallyring.shardserver.engine.strategy;

import org.tallyring.topology.window.BucketWidth;

/** Exact counts in buckets; the default strategy. */
public record FixedWindowStrategy(BucketWidth bucketWidth) implements Strategy {

  @Override
  public String name() {
    return "fixed_window";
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
