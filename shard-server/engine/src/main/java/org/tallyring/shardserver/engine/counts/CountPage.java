package org.tallyring.shardserver.engine.counts;

import java.util.BitSet;
import java.util.function.IntConsumer;
import org.tallyring.shardserver.engine.slot.CountSum;
import org.tallyring.shardserver.engine.slot.SlotCounts;

/**
 * The counts of {@value #SLOTS} consecutive slots, addressed by offset in the page.
 *
 * <p>Pages are copy-on-write. Once shared with a frozen view, a page is never written again, and
 * {@link #added} returns its replacement.
 */
sealed interface CountPage permits SparseCounts, IntPage, LongPage, ColumnPage {

  /** The number of low bits of a slot that form the offset. */
  int BITS = 10;

  int SLOTS = 1 << BITS;

  int MASK = SLOTS - 1;

  long get(int offset);

  /**
   * Adds to one count.
   *
   * @return the page that holds the result: this one if it has room and is not shared
   */
  CountPage added(int offset, long delta);

  /** Whether every count fits in 32 bits. */
  boolean isNarrow();

  /** Whether every count is 0. */
  default boolean isZero() {
    for (int offset = 0; offset < SLOTS; offset++) {
      if (get(offset) != 0) {
        return false;
      }
    }
    return true;
  }

  /** Visits the index of each page that has one of some slots. */
  static void forEachIndex(BitSet slots, IntConsumer consumer) {
    for (int slot = slots.nextSetBit(0); slot >= 0; slot = slots.nextSetBit((slot | MASK) + 1)) {
      consumer.accept(slot >>> BITS);
    }
  }

  /** Makes the page immutable. */
  void share();

  /**
   * Visits every non-zero count of at least {@code lowest}, in any order.
   *
   * @param firstSlot the slot at offset 0
   * @return the number of non-zero counts below {@code lowest}
   */
  default int forEach(int firstSlot, long lowest, SlotCounts.Consumer consumer) {
    int lower = 0;
    for (int offset = 0; offset < SLOTS; offset++) {
      long count = get(offset);
      if (count == 0) {
        continue;
      }
      if (count >= lowest) {
        consumer.accept(firstSlot + offset, count);
      } else {
        lower++;
      }
    }
    return lower;
  }

  /**
   * Visits every non-zero count in ascending slot order. A page whose {@link #forEach} has another
   * order must override this.
   */
  default void forEachRising(int firstSlot, SlotCounts.Consumer consumer) {
    forEach(firstSlot, Long.MIN_VALUE, consumer);
  }

  /** See {@link SlotCounts#addTo}. */
  default void addTo(CountSum sum, int firstSlot, int sign) {
    forEach(firstSlot, Long.MIN_VALUE, (slot, count) -> sum.add(slot, sign * count));
  }

  /** The approximate heap size. */
  long bytes();
}
