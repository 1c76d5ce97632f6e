package org.tallyring.shardserver.engine.layer;

import java.util.stream.IntStream;
import org.tallyring.shardserver.engine.key.SlotInts;

/**
 * An immutable view of a namespace's key deletions, which are numbered from 1.
 *
 * <p>A freed slot can be reused while layers still have cells of the deleted key. Each slot
 * therefore stores the number of its last deletion, and each layer the number of deletions that
 * preceded it.
 */
public final class Deletions {

  private final int count;
  private final SlotInts bySlot;

  /**
   * Wraps a frozen view.
   *
   * @param bySlot the number of each slot's last deletion; 0 for none
   */
  public Deletions(int count, SlotInts bySlot) {
    this.count = count;
    this.bySlot = bySlot;
  }

  /** The number of the latest deletion. */
  public int count() {
    return count;
  }

  /** The number of a slot's last deletion; 0 for none. */
  public int of(int slot) {
    return bySlot.get(slot);
  }

  /** The slots whose last deletion has a number above {@code before}. */
  int[] slotsAfter(int before) {
    return IntStream.range(0, bySlot.limit()).filter(slot -> of(slot) > before).toArray();
  }
}
