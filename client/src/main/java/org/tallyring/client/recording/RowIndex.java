package org.tallyring.client.recording;

import java.util.Arrays;

/**
 * Finds the rows of a batch by key hash. The open-addressing table is reused across batches, so
 * rows need no allocation. Not thread-safe.
 *
 * <p>A client has one table per range, and consecutive rows go to arbitrary ranges. If every table
 * were sized for the largest batch, each lookup would miss the CPU cache. So a table shrinks to fit
 * its recent batches, and a slot is one word.
 */
final class RowIndex {

  /** Sentinel for no row. */
  static final int NONE = -1;

  private static final int MIN_CAPACITY = 64;

  private static final int HASH_SHIFT = 32;

  /**
   * Each slot has the low 32 bits of a hash, then row + 1; 0 if free. Only the first {@code
   * capacity} slots are used.
   */
  private long[] slots = new long[MIN_CAPACITY];

  /** A power of two, at least twice {@code size}. */
  private int capacity = MIN_CAPACITY;

  private int size;

  /** Confirms a row whose hash matches. */
  interface Match {
    boolean test(int row);
  }

  /** The row with this hash that matches, or {@link #NONE}. */
  int find(long hash, Match match) {
    for (int index = index(hash); slots[index] != 0; index = next(index)) {
      long slot = slots[index];
      if (slot >>> HASH_SHIFT == (hash & 0xFFFF_FFFFL) && match.test((int) slot - 1)) {
        return (int) slot - 1;
      }
    }
    return NONE;
  }

  void add(long hash, int row) {
    if (2 * size == capacity) {
      grow();
    }
    put(hash << HASH_SHIFT | (row + 1));
    size++;
  }

  /** As {@link #add}, but evicts a row with the same hash. */
  void replace(long hash, int row) {
    for (int index = index(hash); slots[index] != 0; index = next(index)) {
      if ((int) (slots[index] >>> HASH_SHIFT) == (int) hash) {
        slots[index] = hash << HASH_SHIFT | (row + 1);
        return;
      }
    }
    add(hash, row);
  }

  /** Removes all rows, and halves the capacity if less than 1/8 of it was used. */
  void clear() {
    Arrays.fill(slots, 0, capacity, 0);
    if (8 * size < capacity && capacity > MIN_CAPACITY) {
      capacity /= 2;
    }
    size = 0;
  }

  int capacity() {
    return capacity;
  }

  private void put(long slot) {
    int index = index(slot >>> HASH_SHIFT);
    while (slots[index] != 0) {
      index = next(index);
    }
    slots[index] = slot;
  }

  private void grow() {
    long[] before = Arrays.copyOf(slots, capacity);
    capacity *= 2;
    if (slots.length < capacity) {
      slots = new long[capacity];
    } else {
      Arrays.fill(slots, 0, capacity, 0);
    }
    for (long slot : before) {
      if (slot != 0) {
        put(slot);
      }
    }
  }

  /** Uses the low bits, because the high bits select the range. */
  private int index(long hash) {
    return (int) hash & (capacity - 1);
  }

  private int next(int index) {
    return (index + 1) & (capacity - 1);
  }
}
