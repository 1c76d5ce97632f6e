package org.tallyring.shardserver.engine.counts;

import java.util.Arrays;
import java.util.Objects;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.key.KeyStore;
import org.tallyring.shardserver.engine.key.KeyTable;

/**
 * Append-only storage of the key slot and combination of each label set.
 *
 * <p>Pages hold {@value #PAGE_SLOTS} sets. Growing copies only the first page, and a frozen view
 * shares all pages. Combinations have their own array, because a sum over all keys reads nothing
 * else.
 */
public final class LabelSetStore {

  private static final int COLUMNS = 2;
  private static final int PAGE_BITS = 12;
  private static final int PAGE_SLOTS = 1 << PAGE_BITS;
  private static final int PAGE_MASK = PAGE_SLOTS - 1;

  // The first page grows by doubling, so that a few sets need little memory.
  private static final int FIRST_PAGE_SLOTS = 16;

  private int[][] pages;
  private int[][] combinations;

  /** Maps a key slot to its newest set; null until the store is closed. */
  private final @Nullable IntUnaryOperator latestOf;

  /** Keeps the JIT compiler from eliminating the prefetching reads. */
  @SuppressWarnings("UnusedVariable")
  private int prefetchSink;

  public LabelSetStore() {
    this(
        new int[][] {new int[FIRST_PAGE_SLOTS * COLUMNS]},
        new int[][] {new int[FIRST_PAGE_SLOTS]},
        null);
  }

  private LabelSetStore(int[][] pages, int[][] combinations, @Nullable IntUnaryOperator latestOf) {
    this.latestOf = latestOf;
    this.pages = pages;
    this.combinations = combinations;
  }

  /** A view of the current sets, which any thread may read while more are appended. */
  public LabelSetStore frozen() {
    return new LabelSetStore(pages.clone(), combinations.clone(), latestOf);
  }

  /**
   * A read-only store of the same sets.
   *
   * @param latest maps a key slot to its newest set
   */
  public LabelSetStore closed(IntUnaryOperator latest) {
    return new LabelSetStore(pages, combinations, latest);
  }

  /** The sets of a key, in a store that is {@linkplain #closed closed}. */
  IntStream setsOf(int keySlot) {
    return IntStream.iterate(
        Objects.requireNonNull(latestOf).applyAsInt(keySlot),
        set -> set != KeyTable.NO_SLOT,
        this::before);
  }

  public int keySlot(int set) {
    return pages[set >>> PAGE_BITS][(set & PAGE_MASK) * COLUMNS];
  }

  /** The number of the set's combination of label values. */
  public int combination(int set) {
    return combinations[set >>> PAGE_BITS][set & PAGE_MASK];
  }

  /** The previous set of the same key, or {@link KeyTable#NO_SLOT}. */
  public int before(int set) {
    return pages[set >>> PAGE_BITS][(set & PAGE_MASK) * COLUMNS + 1];
  }

  public boolean matches(int set, int keySlot, int combination) {
    return keySlot(set) == keySlot && combination(set) == combination;
  }

  /** Prefetches sets; see {@link KeyStore#touch}. */
  public void touch(int[] sets, int count) {
    int sum = 0;
    for (int i = 0; i < count; i++) {
      int set = Math.max(sets[i], 0);
      sum += pages[set >>> PAGE_BITS][(set & PAGE_MASK) * COLUMNS];
    }
    prefetchSink = sum;
  }

  /** Stores a set, whose slot must be the next unused one. */
  public void append(int set, int keySlot, int combination, int before) {
    int index = set >>> PAGE_BITS;
    int offset = set & PAGE_MASK;
    if (index == pages.length) {
      pages = Arrays.copyOf(pages, pages.length * 2);
      combinations = Arrays.copyOf(combinations, pages.length);
    }
    if (pages[index] == null) {
      pages[index] = new int[PAGE_SLOTS * COLUMNS];
      combinations[index] = new int[PAGE_SLOTS];
    } else if (offset == combinations[index].length) {
      pages[index] = Arrays.copyOf(pages[index], offset * 2 * COLUMNS);
      combinations[index] = Arrays.copyOf(combinations[index], offset * 2);
    }
    pages[index][offset * COLUMNS] = keySlot;
    pages[index][offset * COLUMNS + 1] = before;
    combinations[index][offset] = combination;
  }

  /**
   * The approximate heap size.
   *
   * @param size the number of sets
   */
  public long bytes(int size) {
    long full = (long) (size + PAGE_SLOTS - 1) >>> PAGE_BITS;
    long slots = size < PAGE_SLOTS ? combinations[0].length : full << PAGE_BITS;
    return slots * (COLUMNS + 1) * Integer.BYTES;
  }
}
