package org.tallyring.shardserver.engine.snapshot;

import java.util.Arrays;

/** Maps each slot of one snapshot part to its target range and its slot in that range. */
final class SlotTargets {

  private static final int NO_RANGE = -1;

  private int[] ranges = new int[64];
  private int[] slots = new int[64];
  private int size;

  /** Appends the target of the next slot. */
  void add(int range, int slot) {
    if (size == ranges.length) {
      ranges = Arrays.copyOf(ranges, 2 * size);
      slots = Arrays.copyOf(slots, 2 * size);
    }
    ranges[size] = range;
    slots[size] = slot;
    size++;
  }

  /** Appends a slot without a key. */
  void addFree() {
    add(NO_RANGE, 0);
  }

  /** Whether a slot exists and has no key. */
  boolean isFree(int slot) {
    return slot >= 0 && slot < size && ranges[slot] == NO_RANGE;
  }

  /**
   * The target range of a slot.
   *
   * @throws IllegalArgumentException if the part has no such slot
   */
  int range(int slot) {
    return ranges[checked(slot)];
  }

  /** The slot in the target range. */
  int slot(int slot) {
    return slots[checked(slot)];
  }

  private int checked(int slot) {
    if (slot < 0 || slot >= size || ranges[slot] == NO_RANGE) {
      throw new IllegalArgumentException("the snapshot has counts of an unknown key");
    }
    return slot;
  }
}
