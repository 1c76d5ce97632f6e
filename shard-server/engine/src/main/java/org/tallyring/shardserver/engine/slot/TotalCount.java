package org.tallyring.shardserver.engine.slot;

import java.util.OptionalLong;

/** Sums 64-bit counts, and detects overflow of the result. */
public final class TotalCount implements SlotCounts.Consumer {

  private static final long LOWER_HALF = 0xFFFF_FFFFL;

  /** The 32-bit halves are summed separately; neither sum can overflow below 2^31 counts. */
  private long upper;

  private long lower;

  @Override
  public void accept(int slot, long count) {
    add(count);
  }

  public void add(long count) {
    upper += count >> Integer.SIZE;
    lower += count & LOWER_HALF;
  }

  /** The sum; empty if it does not fit in 64 bits. */
  public OptionalLong sum() {
    long carried = upper + (lower >>> Integer.SIZE);
    return carried == (int) carried
        ? OptionalLong.of(carried << Integer.SIZE | (lower & LOWER_HALF))
        : OptionalLong.empty();
  }

  /** The sum of all counts; empty if it overflows 64 bits. */
  public static OptionalLong of(SlotCounts counts) {
    TotalCount total = new TotalCount();
    counts.forEach(Long.MIN_VALUE, total);
    return total.sum();
  }
}
