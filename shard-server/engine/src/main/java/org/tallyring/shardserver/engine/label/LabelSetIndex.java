package org.tallyring.shardserver.engine.label;

import org.tallyring.shardserver.engine.counts.LabelSetStore;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.key.SlotIndex;

/**
 * Finds {@linkplain LabelSets label sets} by key slot and combination.
 *
 * <p>The two numbers usually fit in a 32-bit {@link SlotIndex} tag. While all do, tags are unique,
 * so a lookup skips the comparison and saves a cache miss.
 */
public final class LabelSetIndex {

  /** Fits 4 million keys and 1,024 combinations. */
  private static final int COMBINATION_BITS = 10;

  private final SlotIndex index = new SlotIndex();
  private final LabelSetStore store;
  private boolean allFit = true;

  LabelSetIndex(LabelSetStore store) {
    this.store = store;
  }

  /** The approximate heap size. */
  long bytes() {
    return index.bytes();
  }

  /** A hash whose low half is the tag. */
  public static long hash(int keySlot, int combination) {
    if (fits(keySlot, combination)) {
      // MurmurHash3's 32-bit finalizer: a bijection that scatters consecutive slots.
      int z = keySlot << COMBINATION_BITS | combination;
      z = (z ^ (z >>> 16)) * 0x85ebca6b;
      z = (z ^ (z >>> 13)) * 0xc2b2ae35;
      return z ^ (z >>> 16);
    }
    // Stafford's variant 13 of the 64-bit finalizer.
    long z = (long) keySlot << Integer.SIZE | combination;
    z = (z ^ (z >>> 30)) * 0xbf58476d1ce4e5b9L;
    z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
    return z ^ (z >>> 31);
  }

  private static boolean fits(int keySlot, int combination) {
    return (combination >>> COMBINATION_BITS | keySlot >>> Integer.SIZE - COMBINATION_BITS) == 0;
  }

  /**
   * Finds the likely set for each hash, or {@link KeyTable#NO_SLOT}, overlapping the cache misses
   * as {@link KeyTable#resolve} does.
   */
  void guess(long[] hashes, int[] guesses, int count) {
    index.touch(hashes, count);
    for (int i = 0; i < count; i++) {
      guesses[i] = index.firstWith((int) hashes[i]);
    }
    if (!allFit) {
      store.touch(guesses, count);
    }
  }

  /** Whether a guess is the set of a key and a combination. */
  boolean isMatch(int guess, int keySlot, int combination) {
    return guess != KeyTable.NO_SLOT
        && ((allFit && fits(keySlot, combination)) || store.matches(guess, keySlot, combination));
  }

  /** The set of a key and a combination, or {@link KeyTable#NO_SLOT}. */
  int find(int keySlot, int combination) {
    int tag = (int) hash(keySlot, combination);
    long[] entries = index.entries(tag);
    int mask = entries.length - 1;
    for (int place = tag & mask; entries[place] != 0; place = (place + 1) & mask) {
      int set = (int) entries[place] - 1;
      if ((int) (entries[place] >>> 32) == tag && store.matches(set, keySlot, combination)) {
        return set;
      }
    }
    return KeyTable.NO_SLOT;
  }

  /**
   * Adds a set unless one with its key and combination exists.
   *
   * @return the existing set, or {@link KeyTable#NO_SLOT} if the set was added, in which case the
   *     caller must append it to the store
   */
  int putIfAbsent(int keySlot, int combination, int set) {
    int tag = (int) hash(keySlot, combination);
    boolean fits = fits(keySlot, combination);
    if (allFit && fits) {
      return index.putIfAbsent(tag, set);
    }
    int existing = find(keySlot, combination);
    if (existing == KeyTable.NO_SLOT) {
      allFit &= fits;
      index.add(tag, set);
    }
    return existing;
  }
}
