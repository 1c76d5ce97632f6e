package org.tallyring.shardserver.engine.key;

import java.util.Arrays;
import java.util.BitSet;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An {@code int} per slot, initially 0, in copy-on-write pages. Taking a view copies only the page
 * directory, so a change between two views costs one page and not the whole array.
 */
public final class SlotInts {

  private static final int PAGE_BITS = 10;
  private static final int PAGE_SLOTS = 1 << PAGE_BITS;

  private int[] @Nullable [] pages;

  /** The pages that no view shares. */
  private final BitSet owned = new BitSet();

  public SlotInts() {
    this(new int[0][]);
  }

  private SlotInts(int[] @Nullable [] pages) {
    this.pages = pages;
  }

  public int get(int slot) {
    int index = slot >>> PAGE_BITS;
    int[] page = index < pages.length ? pages[index] : null;
    return page == null ? 0 : page[slot % PAGE_SLOTS];
  }

  public void set(int slot, int value) {
    int index = slot >>> PAGE_BITS;
    if (index >= pages.length) {
      pages = Arrays.copyOf(pages, index + index / 4 + 1);
    }
    int[] page = pages[index];
    if (page == null || !owned.get(index)) {
      page = page == null ? new int[PAGE_SLOTS] : page.clone();
      pages[index] = page;
      owned.set(index);
    }
    page[slot % PAGE_SLOTS] = value;
  }

  /** An exclusive upper bound of the slots with a non-zero value. */
  public int limit() {
    return pages.length << PAGE_BITS;
  }

  /** A view that later changes do not affect. Any thread may read it. */
  public SlotInts frozen() {
    owned.clear();
    return new SlotInts(pages.clone());
  }

  /** The approximate heap size. */
  public long bytes() {
    return Arrays.stream(pages).filter(Objects::nonNull).count() * PAGE_SLOTS * Integer.BYTES;
  }
}
