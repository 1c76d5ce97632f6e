package org.tallyring.shardserver.engine.slot;

/** A negated view of a bucket's counts, for subtracting them from a sum. */
public final class NegatedCounts implements SlotCounts {

  private final SlotCounts counts;

  public NegatedCounts(SlotCounts counts) {
    this.counts = counts;
  }

  @Override
  public long get(int slot) {
    return -counts.get(slot);
  }

  @Override
  public int forEach(long lowest, Consumer consumer) {
    int[] lower = new int[1];
    counts.forEach(
        Long.MIN_VALUE,
        (slot, count) -> {
          if (-count >= lowest) {
            consumer.accept(slot, -count);
          } else {
            lower[0]++;
          }
        });
    return lower[0];
  }

  @Override
  public void addTo(CountSum sum, int sign) {
    counts.addTo(sum, -sign);
  }
}
