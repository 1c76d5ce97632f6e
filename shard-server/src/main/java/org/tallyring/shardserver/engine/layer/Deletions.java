package org.tallyring.shardserver.engine.layer;

import java.util.stream.IntStream;
import org.tallyring.shardserver.engine.key.SlotInts;

/**
 * The deletions of keys in a namespace up to some moment, numbered from 1. Immutable.
 *
 * <p>A slot can get another key at once, while layers still have cells of the deleted one. So each
 * slot has the number of its last deletion, and each layer knows how many came before it.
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

  /** The slots that were deleted after some number of deletions. */
  int[] slotsAfter(int before) {
    return IntStream.range(0, bySlot.limit()).filter(slot -> of(slot) > before).toArray();
  }
}
