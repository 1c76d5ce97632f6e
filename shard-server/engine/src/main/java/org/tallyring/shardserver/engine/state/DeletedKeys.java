package org.tallyring.shardserver.engine.state;

import java.util.BitSet;
import java.util.function.IntUnaryOperator;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.key.SlotInts;
import org.tallyring.shardserver.engine.layer.Deletions;

/**
 * Tracks a namespace's key deletions by slot. Layers need the deletion's number to hide cells, and
 * its time determines how long event ids reserve the slot. Undoing an import also needs to know
 * which deletions preceded the slot's current key.
 */
public final class DeletedKeys {

  private final KeyTable keys;
  private int count;

  private final SlotInts numbers = new SlotInts();
  private final SlotInts ticks = new SlotInts();
  private final SlotInts addedAfter = new SlotInts();

  /** No reserved slot was deleted before this tick. */
  private int oldestTick = Integer.MAX_VALUE;

  /** The deletions up to now. Immutable. */
  public record Frozen(Deletions deletions, IntUnaryOperator tickOf) {}

  DeletedKeys(KeyTable keys) {
    this.keys = keys;
    keys.onAdded(slot -> noteAdded(slot, count));
  }

  /** Records the number of deletions that preceded a slot's current key. */
  public void noteAdded(int slot, int deletions) {
    if (deletions > 0) {
      addedAfter.set(slot, deletions);
    }
  }

  /** The number of deletions that preceded a slot's current key. */
  int addedAfter(int slot) {
    return addedAfter.get(slot);
  }

  /** A frozen view of {@link #addedAfter(int)}, which any thread may read. */
  public IntUnaryOperator frozenAddedAfter() {
    return addedAfter.frozen()::get;
  }

  int count() {
    return count;
  }

  /** The deletions up to now, to be read on any thread. */
  public Frozen frozen() {
    return new Frozen(new Deletions(count, numbers.frozen()), ticks.frozen()::get);
  }

  /**
   * Removes keys from the key table.
   *
   * @param reserve whether they may have event ids
   * @param tick an upper bound of the ticks of their event ids
   */
  Deletions delete(BitSet slots, boolean reserve, int tick) {
    count++;
    slots.stream().forEach(slot -> numbers.set(slot, count));
    if (reserve) {
      slots.stream().forEach(slot -> ticks.set(slot, tick));
      oldestTick = Math.min(oldestTick, tick);
    }
    keys.remove(slots, reserve);
    return new Deletions(count, numbers.frozen());
  }

  /** Frees the reserved slots whose event ids have all expired. */
  void release(int expiredBefore) {
    if (oldestTick >= expiredBefore) {
      return;
    }
    oldestTick = Integer.MAX_VALUE;
    for (int slot : keys.reservedSlots()) {
      if (ticks.get(slot) < expiredBefore) {
        keys.free(slot);
      } else {
        oldestTick = Math.min(oldestTick, ticks.get(slot));
      }
    }
  }

  /** Restores the number of a slot's last deletion from a snapshot. */
  public void restore(int slot, int number) {
    numbers.set(slot, number);
    count = Math.max(count, number);
  }

  /** Restores the deletion time of a reserved slot from a snapshot. */
  public void restoreTick(int slot, int tick) {
    ticks.set(slot, tick);
    oldestTick = Math.min(oldestTick, tick);
  }

  long bytes() {
    return numbers.bytes() + ticks.bytes() + addedAfter.bytes();
  }
}
