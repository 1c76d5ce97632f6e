package org.tallyring.shardserver.engine.state;

import java.util.BitSet;
import java.util.function.IntUnaryOperator;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.key.SlotInts;
import org.tallyring.shardserver.engine.layer.Deletions;

/**
 * What a namespace remembers of deleted keys, by slot: the number of the deletion, which layers
 * need, and its time, until which the key's event ids reserve the slot. Undoing an import also
 * needs to know which deletions came before the slot's present key.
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

  /** Notes the number of deletions before a slot got its key. */
  public void noteAdded(int slot, int deletions) {
    if (deletions > 0) {
      addedAfter.set(slot, deletions);
    }
  }

  /** The number of deletions before a slot got its key. */
  int addedAfter(int slot) {
    return addedAfter.get(slot);
  }

  /** The same of all slots as they are now, to be read on any thread. */
  public IntUnaryOperator frozenAddedAfter() {
    return addedAfter.frozen()::get;
  }

  /** The number of deletions so far. */
  public int count() {
    return count;
  }

  /** The deletions up to now, to be read on any thread. */
  public Frozen frozen() {
    return new Frozen(new Deletions(count, numbers.frozen()), ticks.frozen()::get);
  }

  /**
   * Takes keys out of the key table.
   *
   * @param reserve whether they may have event ids
   * @param tick no event id of these keys has a later one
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
  void release(int forgottenBefore) {
    if (oldestTick >= forgottenBefore) {
      return;
    }
    oldestTick = Integer.MAX_VALUE;
    for (int slot : keys.reservedSlots()) {
      if (ticks.get(slot) < forgottenBefore) {
        keys.free(slot);
      } else {
        oldestTick = Math.min(oldestTick, ticks.get(slot));
      }
    }
  }

  /** Sets the number of a slot's last deletion, as a snapshot has it. */
  public void restore(int slot, int number) {
    numbers.set(slot, number);
    count = Math.max(count, number);
  }

  /** Sets the time of that deletion, for a reserved slot. */
  public void restoreTick(int slot, int tick) {
    ticks.set(slot, tick);
    oldestTick = Math.min(oldestTick, tick);
  }

  long bytes() {
    return numbers.bytes() + ticks.bytes() + addedAfter.bytes();
  }
}
