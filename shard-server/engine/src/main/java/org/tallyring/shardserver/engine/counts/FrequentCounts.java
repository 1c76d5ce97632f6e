package org.tallyring.shardserver.engine.counts;

import com.google.protobuf.ByteString;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.strategy.FrequentKeys;

/**
 * Looks up heavy hitter counts by slot, for keys that another metric ranks. It cannot be iterated,
 * because the counts of keys outside the sketch are unknown.
 */
public final class FrequentCounts implements SlotCounts {

  private final String metric;
  private final KeyTable keys;
  private final FrequentKeys frequent;

  public FrequentCounts(String metric, KeyTable keys, FrequentKeys frequent) {
    this.metric = metric;
    this.keys = keys;
    this.frequent = frequent;
  }

  /** The upper bound of the key's count, or 0 if the sketch does not hold it. */
  @Override
  public long get(int slot) {
    return frequent.count(ByteString.copyFrom(keys.key(slot)));
  }

  /**
   * Not supported.
   *
   * @throws KeysNotHeldException always
   */
  @Override
  public int forEach(long lowest, Consumer consumer) {
    throw new KeysNotHeldException(metric);
  }

  /** Returns 0: the counters belong to the buckets. */
  @Override
  public long bytes() {
    return 0;
  }
}
