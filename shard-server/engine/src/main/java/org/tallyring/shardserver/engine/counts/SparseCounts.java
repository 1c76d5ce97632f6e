package org.tallyring.shardserver.engine.counts;

import com.google.common.primitives.Ints;
import java.util.Arrays;
import java.util.BitSet;

/**
 * Sparse counts in a fixed-capacity, open-addressing hash table with 12 bytes per entry. It keeps
 * quiet buckets small, such as the thousands of hours with a few keys each that an import of
 * several years creates. It also serves as a sparse page of a larger bucket.
 */
final class SparseCounts implements ExactCounts, CountPage {

  static final int MIN_CAPACITY = 8;

  static final int ENTRY_BYTES = Integer.BYTES + Long.BYTES;

  // 2^32 / golden ratio: spreads consecutive slots over the top bits.
  private static final int SPREAD = 0x9E3779B9;

  /** Sorting one slot costs about as much as this many bits of a bit set. */
  private static final int BITS_PER_SORTED_SLOT = 2_048;

  /** Slot plus one; 0 is a free entry. */
  private final int[] entries;

  private final long[] counts;
  private final int shift;
  private int size;
  private boolean shared;

  /** The capacity must be a power of two. */
  SparseCounts(int capacity) {
    entries = new int[capacity];
    counts = new long[capacity];
    shift = Integer.SIZE - Integer.numberOfTrailingZeros(capacity);
  }

  /** A capacity of at least twice {@code counts}. */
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
    int index = indexOf(slot);
    if (entries[index] == 0) {
      // At most 3/4 full, so that probes stay short and always end.
      if (size >= entries.length / 4 * 3) {
        return false;
      }
      entries[index] = slot + 1;
      size++;
    }
    counts[index] += delta;
    return true;
  }

  @Override
  public CountPage added(int index, long delta) {
    if (add(index, delta)) {
      return this;
    }
    SparseCounts copy = writableCopy();
    copy.add(index, delta);
    return copy;
  }

  /** An unshared copy, with twice the capacity if this table is full. */
  SparseCounts writableCopy() {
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

  /** Inserts a slot that is absent. The table must have room. */
  void put(int slot, long count) {
    int index = indexOf(slot);
    entries[index] = slot + 1;
    counts[index] = count;
    size++;
  }

  @Override
  public long get(int slot) {
    return counts[indexOf(slot)];
  }

  @Override
  public int size() {
    int nonZero = 0;
    for (long count : counts) {
      nonZero += count == 0 ? 0 : 1;
    }
    return nonZero;
  }

  @Override
  public int forEach(long lowest, Consumer consumer) {
    return forEach(0, lowest, consumer);
  }

  @Override
  public int forEach(int firstSlot, long lowest, Consumer consumer) {
    int lower = 0;
    for (int index = 0; index < entries.length; index++) {
      long count = counts[index];
      if (count == 0) {
        continue;
      }
      if (count >= lowest) {
        consumer.accept(firstSlot + entries[index] - 1, count);
      } else {
        lower++;
      }
    }
    return lower;
  }

  @Override
  public void forEachRising(Consumer consumer) {
    forEachRising(0, consumer);
  }

  @Override
  public void forEachRising(int firstSlot, Consumer consumer) {
    int highest = highestSlot();
    // A bit set is faster than sorting (0.5 ms for 75,000 counts), unless most of its words are
    // empty.
    if (size < highest / BITS_PER_SORTED_SLOT) {
      int[] sorted = entries.clone();
      Arrays.sort(sorted);
      for (int i = sorted.length - size; i < sorted.length; i++) {
        long count = get(sorted[i] - 1);
        if (count != 0) {
          consumer.accept(firstSlot + sorted[i] - 1, count);
        }
      }
      return;
    }
    BitSet slots = new BitSet(highest + 1);
    forEach(Long.MIN_VALUE, (slot, count) -> slots.set(slot));
    for (int slot = slots.nextSetBit(0); slot >= 0; slot = slots.nextSetBit(slot + 1)) {
      consumer.accept(firstSlot + slot, get(slot));
    }
  }

  @Override
  public long bytes() {
    return (long) entries.length * ENTRY_BYTES;
  }

  /** The highest slot, or -1. */
  int highestSlot() {
    return Ints.max(entries) - 1;
  }

  /** The index of a slot's entry, or of the free entry where it would go, whose count is 0. */
  private int indexOf(int slot) {
    int mask = entries.length - 1;
    int index = ((slot + 1) * SPREAD) >>> shift;
    while (entries[index] != slot + 1 && entries[index] != 0) {
      index = (index + 1) & mask;
    }
    return index;
  }
}
