package org.tallyring.shardserver.engine.counts;

import org.tallyring.shardserver.engine.slot.SlotCounts;

/** The head of an {@link ExactStore}: exact sums of deltas by slot, or values. */
sealed interface ExactCounts extends SlotCounts
    permits SparseCounts, PagedCounts, CompressedCounts, ValueCells {

  /**
   * Adds {@code deltas[i]} to {@code slots[i]} for each {@code i} in {@code [from, to)}, in this
   * order.
   *
   * @return {@code to}, or the first row that was not added because there is no room for its slot
   */
  int add(int[] slots, long[] deltas, int from, int to);

  /** A copy-on-write view that later additions do not affect. Any thread may read it. */
  ExactCounts frozen();

  /** The approximate heap size. */
  long bytes();
}
