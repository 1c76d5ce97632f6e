package org.tallyring.shardserver.engine.layer;

import java.util.stream.IntStream;
import org.tallyring.shardserver.engine.key.SlotInts;

/**
 * An immutable view of the key deletions that apply to a metric. A namespace numbers its deletions
 * from 1.
 *
 * <p>A freed slot can be reused while layers still have cells of the deleted key. Each slot
 * therefore stores the number of its last deletion, and each layer the number of deletions that
 * preceded it.
 */
public final class Deletions {

  private final int count;
  private final SlotInts bySlot;
  private final SlotInts ofMetric;

  /**
   * Wraps a frozen view.
   *
   * @param bySlot the number of each slot's last deletion from all metrics; 0 for none
   * @param ofMetric the same for deletions from this metric alone
   */
  public Deletions(int count, SlotInts bySlot, SlotInts ofMetric) {
    this.count = count;
    this.bySlot = bySlot;
    this.ofMetric = ofMetric;
  }

  /** The number of the latest deletion. */
  public int count() {
    return count;
  }

  /** The number of a slot's last deletion; 0 for none. */
  public int of(int slot) {
    return Math.max(bySlot.get(slot), ofMetric.get(slot));
  }

  /** The slots whose last deletion has a number above {@code before}. */
  int[] slotsAfter(int before) {
    return IntStream.range(0, Math.max(bySlot.limit(), ofMetric.limit()))
        .filter(slot -> of(slot) > before)
        .toArray();
  }
}
