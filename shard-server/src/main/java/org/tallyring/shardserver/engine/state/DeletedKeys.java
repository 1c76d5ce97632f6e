package org.tallyring.shardserver.engine.state;

import java.util.Arrays;
import java.util.BitSet;
import java.util.function.IntUnaryOperator;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.layer.Deletions;

/**
 * What a namespace remembers of deleted keys, by slot: the number of the deletion, which layers
 * need, and its time, until which the key's event ids reserve the slot. Undoing an import also
 * needs to know which deletions came before the slot's present key.
 */
public final class DeletedKeys {

  private static final int[] NONE = {};

  private final KeyTable keys;
  private int count;

  // Both are copied at each deletion, so that other threads can read the earlier arrays.
  private int[] numbers = NONE;
  private int[] ticks = NONE;

  private int[] addedAfter = NONE;

  /** No reserved slot was deleted before this tick. */
  private int oldestTick = Integer.MAX_VALUE;

  /** The deletions up to now. Immutable. */
  public record Frozen(Deletions deletions, IntUnaryOperator tickOf) {}

  DeletedKeys(KeyTable keys) {
    this.keys = keys;
    keys.onAdded(slot -> noteAdded(slot, count));
  }

  /** Notes the number of deletions before a slot got its key. */
  public void noteAdded(int slot, int deletions) {
    if (deletions > 0) {
      if (slot >= addedAfter.length) {
        addedAfter = Arrays.copyOf(addedAfter, slot + slot / 4 + 1);
      }
      addedAfter[slot] = deletions;
    }
  }

  /** The number of deletions before a slot got its key. */
  int addedAfter(int slot) {
    return slot < addedAfter.length ? addedAfter[slot] : 0;
  }

  /** The same of all slots as they are now, to be read on any thread. */
  public IntUnaryOperator frozenAddedAfter() {
    int[] copy = addedAfter.clone();
    return slot -> slot < copy.length ? copy[slot] : 0;
  }

  /** The number of deletions so far. */
  public int count() {
    return count;
  }

  /** The deletions up to now, to be read on any thread. */
  public Frozen frozen() {
    int[] bySlot = ticks;
    return new Frozen(new Deletions(count, numbers), slot -> bySlot[slot]);
  }

  /**
   * Takes keys out of the key table.
   *
   * @param reserve whether they may have event ids
   * @param tick the present time, as event ids have it
   */
  Deletions delete(BitSet slots, boolean reserve, int tick) {
    count++;
    grow(Math.max(numbers.length, slots.length()));
    slots.stream().forEach(slot -> numbers[slot] = count);
    if (reserve) {
      slots.stream().forEach(slot -> ticks[slot] = tick);
      oldestTick = Math.min(oldestTick, tick);
    }
    keys.remove(slots, reserve);
    return new Deletions(count, numbers);
  }

  private void grow(int length) {
    numbers = Arrays.copyOf(numbers, length);
    ticks = Arrays.copyOf(ticks, length);
  }

  /** Frees the reserved slots whose event ids have all expired. */
  void release(int forgottenBefore) {
    if (oldestTick >= forgottenBefore) {
      return;
    }
    oldestTick = Integer.MAX_VALUE;
    for (int slot : keys.reservedSlots()) {
      if (ticks[slot] < forgottenBefore) {
        keys.free(slot);
      } else {
        oldestTick = Math.min(oldestTick, ticks[slot]);
      }
    }
  }

  /** Sets the number of a slot's last deletion, as a snapshot has it. */
  public void restore(int slot, int number) {
    if (slot >= numbers.length) {
      grow(slot + slot / 4 + 1);
    }
    numbers[slot] = number;
    count = Math.max(count, number);
  }

  /** Sets the time of that deletion, for a reserved slot. */
  public void restoreTick(int slot, int tick) {
    ticks[slot] = tick;
    oldestTick = Math.min(oldestTick, tick);
  }

  long bytes() {
    return Integer.BYTES * (2L * numbers.length + addedAfter.length);
  }
}
