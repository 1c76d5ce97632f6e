package org.tallyring.shardserver.engine.strategy;

import org.tallyring.shardserver.engine.slot.SlotCounts;

/** The sums of a sliding window's hits in one interval. */
record HitCounts(HitLog log, long startMillis, long endMillis) implements SlotCounts {

  @Override
  public long get(int slot) {
    return log.sum(slot, startMillis, endMillis);
  }

  @Override
  public int forEach(long lowest, Consumer consumer) {
    int[] lower = new int[1];
    log.forEachSum(
        startMillis,
        endMillis,
        (slot, sum) -> {
          if (sum >= lowest) {
            consumer.accept(slot, sum);
          } else {
            lower[0]++;
          }
        });
    return lower[0];
  }
}
