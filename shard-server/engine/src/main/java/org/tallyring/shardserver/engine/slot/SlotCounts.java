package org.tallyring.shardserver.engine.slot;

/** Counts by slot. A slot that was never added to has the count 0. */
public interface SlotCounts {

  long get(int slot);

  /**
   * Visits every non-zero count of at least {@code lowest}, in any order.
   *
   * @return the number of non-zero counts below {@code lowest}
   */
  int forEach(long lowest, Consumer consumer);

  /** Visits every non-zero count in ascending slot order. */
  default void forEachRising(Consumer consumer) {
    forEach(Long.MIN_VALUE, consumer);
  }

  /** The number of non-zero counts. */
  default int size() {
    // The highest threshold avoids a callback for nearly every count.
    int[] highest = new int[1];
    int lower = forEach(Long.MAX_VALUE, (slot, count) -> highest[0]++);
    return lower + highest[0];
  }

  /**
   * Adds all counts to a sum.
   *
   * @param sign 1, or -1 to subtract them
   */
  default void addTo(CountSum sum, int sign) {
    forEach(Long.MIN_VALUE, (slot, count) -> sum.add(slot, sign * count));
  }

  /** Receives non-zero counts. */
  interface Consumer {
    void accept(int slot, long count);
  }
}
