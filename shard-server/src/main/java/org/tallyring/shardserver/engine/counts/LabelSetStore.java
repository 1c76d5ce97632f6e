package org.tallyring.shardserver.engine.counts;

import java.util.Arrays;
import java.util.Objects;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.key.KeyStore;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.state.LabelSets;

/**
 * What a {@link LabelSets set} consists of, by slot. Append-only.
 *
 * <p>Numbers in pages of {@value #PAGE_SLOTS} slots: growing copies no page but the first, and a
 * frozen view shares them all. Combinations are apart from the others, as whoever adds up all
 * counts reads only these.
 */
public final class LabelSetStore {

  private static final int COLUMNS = 2;
  private static final int PAGE_BITS = 12;
  private static final int PAGE_SLOTS = 1 << PAGE_BITS;
  private static final int PAGE_MASK = PAGE_SLOTS - 1;

  // The first page grows to its full size by doubling, so that few sets cost little.
  private static final int FIRST_PAGE_SLOTS = 16;

  private int[][] pages;
  private int[][] combinations;

  /** The set that each key got last; null while sets are added. */
  private final @Nullable IntUnaryOperator latestOf;

  /** Keeps the compiler from leaving out reads whose values nobody needs. */
  @SuppressWarnings("UnusedVariable")
  private int touched;

  /** No sets. */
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

  /** A view of the sets that are here now, to be read while others are added, on any thread. */
  public LabelSetStore frozen() {
    return new LabelSetStore(pages.clone(), combinations.clone(), latestOf);
  }

  /** The same sets, to which none is added any more, with the set that each key got last. */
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

  /** The slot of the key. */
  public int keySlot(int set) {
    return pages[set >>> PAGE_BITS][(set & PAGE_MASK) * COLUMNS];
  }

  /** The number of the combination of values. */
  public int combination(int set) {
    return combinations[set >>> PAGE_BITS][set & PAGE_MASK];
  }

  /** The set that the key got before, or {@link KeyTable#NO_SLOT}. */
  public int before(int set) {
    return pages[set >>> PAGE_BITS][(set & PAGE_MASK) * COLUMNS + 1];
  }

  /** Whether a set is that of a key and a combination. */
  public boolean matches(int set, int keySlot, int combination) {
    return keySlot(set) == keySlot && combination(set) == combination;
  }

  /** As {@link KeyStore#touch}. */
  public void touch(int[] sets, int count) {
    int sum = 0;
    for (int i = 0; i < count; i++) {
      int set = Math.max(sets[i], 0);
      sum += pages[set >>> PAGE_BITS][(set & PAGE_MASK) * COLUMNS];
    }
    touched = sum;
  }

  /** Stores a set, which is the next. */
  public void append(int set, int keySlot, int combination, int before) {
    int index = set >>> PAGE_BITS;
    int place = set & PAGE_MASK;
    if (index == pages.length) {
      pages = Arrays.copyOf(pages, pages.length * 2);
      combinations = Arrays.copyOf(combinations, pages.length);
    }
    if (pages[index] == null) {
      pages[index] = new int[PAGE_SLOTS * COLUMNS];
      combinations[index] = new int[PAGE_SLOTS];
    } else if (place == combinations[index].length) {
      pages[index] = Arrays.copyOf(pages[index], place * 2 * COLUMNS);
      combinations[index] = Arrays.copyOf(combinations[index], place * 2);
    }
    pages[index][place * COLUMNS] = keySlot;
    pages[index][place * COLUMNS + 1] = before;
    combinations[index][place] = combination;
  }

  /**
   * What the sets take, about.
   *
   * @param size how many there are
   */
  public long bytes(int size) {
    long full = (long) (size + PAGE_SLOTS - 1) >>> PAGE_BITS;
    long slots = size < PAGE_SLOTS ? combinations[0].length : full << PAGE_BITS;
    return slots * (COLUMNS + 1) * Integer.BYTES;
  }
}
