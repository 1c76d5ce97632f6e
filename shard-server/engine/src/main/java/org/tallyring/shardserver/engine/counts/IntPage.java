package org.tallyring.shardserver.engine.counts;

import org.tallyring.shardserver.engine.slot.CountSum;
import org.tallyring.shardserver.engine.slot.SlotCounts;

/** A dense page whose counts all fit in 32 bits. */
final class IntPage implements CountPage {

  static final int BYTES = SLOTS * Integer.BYTES;

  private final int[] counts;
  private boolean shared;

  /** Takes ownership of the array. */
  IntPage(int[] counts) {
    this.counts = counts;
  }

  /** The backing array, which may be written only if the page is not shared. */
  int[] counts() {
    return counts;
  }

  boolean isShared() {
    return shared;
  }

  @Override
  public long get(int offset) {
    return counts[offset];
  }

  @Override
  public CountPage added(int offset, long delta) {
    long sum = counts[offset] + delta;
    if (sum != (int) sum) {
      return LongPage.of(this).added(offset, delta);
    }
    IntPage page = shared ? new IntPage(counts.clone()) : this;
    page.counts[offset] = (int) sum;
    return page;
  }

  @Override
  public boolean isNarrow() {
    return true;
  }

  @Override
  public void share() {
    shared = true;
  }

  /** Repeats the default, so that its call of {@link #get} has only two targets and is inlined. */
  @Override
  public int forEach(int firstSlot, long lowest, SlotCounts.Consumer consumer) {
    int lower = 0;
    for (int offset = 0; offset < SLOTS; offset++) {
      int count = counts[offset];
      if (count == 0) {
        continue;
      }
      if (count >= lowest) {
        consumer.accept(firstSlot + offset, count);
      } else {
        lower++;
      }
    }
    return lower;
  }

  @Override
  public void addTo(CountSum sum, int firstSlot, int sign) {
    sum.addAll(firstSlot, counts, sign);
  }

  @Override
  public long bytes() {
    return BYTES;
  }
}
