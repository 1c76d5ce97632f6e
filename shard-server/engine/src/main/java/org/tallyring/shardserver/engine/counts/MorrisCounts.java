package org.tallyring.shardserver.engine.counts;

import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.batch.RowBlock;
import org.tallyring.shardserver.engine.strategy.Coins;
import org.tallyring.shardserver.engine.strategy.FreezableTree;
import org.tallyring.shardserver.engine.strategy.MorrisScale;

/**
 * Approximate counts, stored as a 2-byte Morris exponent per slot in lazily allocated pages of 256.
 * Reads return the estimated count, not the exponent.
 */
public final class MorrisCounts implements SlotCounts {

  private static final int PAGE_BITS = 8;
  private static final int PAGE_SLOTS = 1 << PAGE_BITS;
  private static final int PAGE_MASK = PAGE_SLOTS - 1;

  private final MorrisScale scale;
  private final FreezableTree<char[]> pages;

  /** The number of non-zero exponents. */
  private int size;

  MorrisCounts(MorrisScale scale) {
    this.scale = scale;
    this.pages = new FreezableTree<>(char[]::clone);
  }

  private MorrisCounts(MorrisCounts other) {
    scale = other.scale;
    pages = other.pages.frozen();
    size = other.size;
  }

  public MorrisScale scale() {
    return scale;
  }

  /**
   * Adds rows.
   *
   * @param salt makes the coin flips independent of those of other buckets that get the same rows
   */
  void add(RowBlock rows, long salt, int from, int to) {
    for (int i = from; i < to; i++) {
      char[] page = pageOf(rows.slots[i]);
      int offset = rows.slots[i] & PAGE_MASK;
      double coin = Coins.flip(rows.firstIncrement + i, salt);
      set(page, offset, scale.add(page[offset], rows.deltas[i], coin));
    }
  }

  /** Sets a counter to an estimate of {@code count} that is unbiased over {@code coin}. */
  void setEstimate(int slot, long count, double coin) {
    set(pageOf(slot), slot & PAGE_MASK, scale.add((char) 0, count, coin));
  }

  private void set(char[] page, int offset, char exponent) {
    size += (exponent == 0 ? 0 : 1) - (page[offset] == 0 ? 0 : 1);
    page[offset] = exponent;
  }

  /** A view that later changes do not affect. Any thread may read it. */
  public MorrisCounts frozen() {
    return new MorrisCounts(this);
  }

  public void restore(int slot, char exponent) {
    set(pageOf(slot), slot & PAGE_MASK, exponent);
  }

  public int exponent(int slot) {
    char @Nullable [] page = pages.get(slot >>> PAGE_BITS);
    return page == null ? 0 : page[slot & PAGE_MASK];
  }

  @Override
  public long get(int slot) {
    return scale.count(exponent(slot));
  }

  @Override
  public int forEach(long lowest, Consumer consumer) {
    int[] lower = new int[1];
    pages.forEach(
        (index, page) -> {
          for (int i = 0; i < PAGE_SLOTS; i++) {
            long count = page[i] == 0 ? 0 : scale.count(page[i]);
            if (count != 0 && count >= lowest) {
              consumer.accept(index << PAGE_BITS | i, count);
            } else if (count != 0) {
              lower[0]++;
            }
          }
        });
    return lower[0];
  }

  @Override
  public int size() {
    return size;
  }

  @Override
  public long bytes() {
    return (long) pages.size() * PAGE_SLOTS * Character.BYTES + pages.bytes();
  }

  private char[] pageOf(int slot) {
    return pages.forWriting(slot >>> PAGE_BITS, () -> new char[PAGE_SLOTS]);
  }
}
