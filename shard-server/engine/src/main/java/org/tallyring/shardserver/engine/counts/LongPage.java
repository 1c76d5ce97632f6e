package org.tallyring.shardserver.engine.counts;

import org.jspecify.annotations.Nullable;

/** A dense page in which some count needs more than 32 bits. */
final class LongPage implements CountPage {

  private final long[] counts;
  private boolean shared;

  private LongPage(long[] counts) {
    this.counts = counts;
  }

  static LongPage of(CountPage page) {
    long[] counts = new long[SLOTS];
    page.forEach(0, Long.MIN_VALUE, (offset, count) -> counts[offset] = count);
    return new LongPage(counts);
  }

  /** A 32-bit copy, or null if a count does not fit. */
  @Nullable IntPage narrowed() {
    int[] narrow = new int[SLOTS];
    for (int offset = 0; offset < SLOTS; offset++) {
      narrow[offset] = (int) counts[offset];
      if (narrow[offset] != counts[offset]) {
        return null;
      }
    }
    return new IntPage(narrow);
  }

  @Override
  public long get(int offset) {
    return counts[offset];
  }

  @Override
  public CountPage added(int offset, long delta) {
    LongPage page = shared ? new LongPage(counts.clone()) : this;
    page.counts[offset] += delta;
    return page;
  }

  @Override
  public boolean isNarrow() {
    return false;
  }

  @Override
  public void share() {
    shared = true;
  }

  @Override
  public long bytes() {
    return (long) SLOTS * Long.BYTES;
  }
}
