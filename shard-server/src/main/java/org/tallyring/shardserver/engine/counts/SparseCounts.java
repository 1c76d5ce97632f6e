package org.tallyring.shardserver.engine.counts;

import java.util.Arrays;
import java.util.BitSet;

/**
 * Counts of few slots out of many: an open-addressing table of fixed capacity, 12 bytes an entry. A
 * replay of years leaves thousands of hours with a handful of keys each; this is what they cost.
 * And a page of a larger bucket is one while few of its slots have a count.
 */
final class SparseCounts implements ExactCounts, CountPage {

  /** The smallest capacity. */
  static final int MIN_CAPACITY = 8;

  /** What one entry takes, used or free. */
  static final int ENTRY_BYTES = Integer.BYTES + Long.BYTES;

  // 2^32 / golden ratio: spreads consecutive slots over the top bits.
  private static final int SPREAD = 0x9E3779B9;

  /** Slot plus one; 0 is a free entry. */
  private final int[] entries;

  private final long[] counts;
  private final int shift;
  private int size;
  private boolean shared;

  /**
   * An empty table.
   *
   * @param capacity a power of two
   */
  SparseCounts(int capacity) {
    entries = new int[capacity];
    counts = new long[capacity];
    shift = Integer.SIZE - Integer.numberOfTrailingZeros(capacity);
  }

  /** A capacity at which a table of so many counts has room for as many again. */
  static int capacityFor(int counts) {
    return Math.max(MIN_CAPACITY, Math.multiplyExact(Integer.highestOneBit(counts), 4));
  }

  int capacity() {
    return entries.length;
  }

  @Override
  public int add(int[] slots, long[] deltas, int from, int to) {
    for (int i = from; i < to; i++) {
      if (!add(slots[i], deltas[i])) {
        return i;
      }
    }
    return to;
  }

  /** Adds to one slot, unless there is no room or the table is shared. */
  private boolean add(int slot, long delta) {
    if (shared) {
      return false;
    }
    int place = placeOf(slot);
    if (entries[place] == 0) {
      // At most 3/4 full, so that probes stay short and always end.
      if (size >= entries.length / 4 * 3) {
        return false;
      }
      entries[place] = slot + 1;
      size++;
    }
    counts[place] += delta;
    return true;
  }

  @Override
  public CountPage added(int place, long delta) {
    if (add(place, delta)) {
      return this;
    }
    SparseCounts copy = roomier();
    copy.add(place, delta);
    return copy;
  }

  /** A copy that can be added to: twice as large, unless it is just that this one is shared. */
  SparseCounts roomier() {
    boolean full = size >= entries.length / 4 * 3;
    SparseCounts copy =
        new SparseCounts(full ? Math.multiplyExact(entries.length, 2) : entries.length);
    forEach(Long.MIN_VALUE, copy::put);
    return copy;
  }

  @Override
  public boolean isNarrow() {
    return Arrays.stream(counts).allMatch(count -> count == (int) count);
  }

  @Override
  public void share() {
    shared = true;
  }

  @Override
  public SparseCounts frozen() {
    shared = true;
    return this;
  }

  /** Sets the count of a slot that has none; there must be room. */
  void put(int slot, long count) {
    int place = placeOf(slot);
    entries[place] = slot + 1;
    counts[place] = count;
    size++;
  }

  @Override
  public long get(int slot) {
    return counts[placeOf(slot)];
  }

  @Override
  public int forEach(long lowest, Consumer consumer) {
    return forEach(0, lowest, consumer);
  }

  @Override
  public int forEach(int firstSlot, long lowest, Consumer consumer) {
    int lower = 0;
    for (int place = 0; place < entries.length; place++) {
      long count = counts[place];
      if (count == 0) {
        continue;
      }
      if (count >= lowest) {
        consumer.accept(firstSlot + entries[place] - 1, count);
      } else {
        lower++;
      }
    }
    return lower;
  }

  /** By way of a set of bits, which is faster than sorting: 0.5 ms for 75,000 counts. */
  @Override
  public void forEachRising(Consumer consumer) {
    forEachRising(0, consumer);
  }

  @Override
  public void forEachRising(int firstSlot, Consumer consumer) {
    BitSet slots = new BitSet();
    forEach(Long.MIN_VALUE, (slot, count) -> slots.set(slot));
    for (int slot = slots.nextSetBit(0); slot >= 0; slot = slots.nextSetBit(slot + 1)) {
      consumer.accept(firstSlot + slot, get(slot));
    }
  }

  @Override
  public void addTo(CountSum sum, int firstSlot, int sign) {
    forEach(firstSlot, Long.MIN_VALUE, (slot, count) -> sum.add(slot, sign * count));
  }

  @Override
  public long bytes() {
    return (long) entries.length * ENTRY_BYTES;
  }

  /** The highest slot, or -1. */
  int highestSlot() {
    return Arrays.stream(entries).max().orElse(0) - 1;
  }

  /** The place of a slot, or the free one where it would go, whose count is 0. */
  private int placeOf(int slot) {
    int mask = entries.length - 1;
    int place = ((slot + 1) * SPREAD) >>> shift;
    while (entries[place] != slot + 1 && entries[place] != 0) {
      place = (place + 1) & mask;
    }
    return place;
  }
}
