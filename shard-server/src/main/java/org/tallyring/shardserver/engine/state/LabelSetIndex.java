package org.tallyring.shardserver.engine.state;

import org.tallyring.shardserver.engine.counts.LabelSetStore;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.key.SlotIndex;

/**
 * Finds {@link LabelSets sets} by the slot of their key and their combination of values.
 *
 * <p>Both numbers together mostly fit into the 32 bits of a tag of a {@link SlotIndex}. While all
 * do, no two sets have the same tag, and nothing has to be compared: that is one wait for memory
 * less.
 */
final class LabelSetIndex {

  /** Four million keys in a thousand combinations fit. */
  private static final int COMBINATION_BITS = 10;

  private final SlotIndex index = new SlotIndex();
  private final LabelSetStore store;
  private boolean allFit = true;

  /**
   * No sets.
   *
   * @param store where they are kept
   */
  LabelSetIndex(LabelSetStore store) {
    this.store = store;
  }

  /** What the entries take, about. */
  long bytes() {
    return index.bytes();
  }

  /** A hash whose low half is the tag. */
  static long hash(int keySlot, int combination) {
    if (fits(keySlot, combination)) {
      // MurmurHash3's finalizer for 32 bits, of which no two numbers have the same: slots follow
      // each other, tags must not.
      int z = keySlot << COMBINATION_BITS | combination;
      z = (z ^ (z >>> 16)) * 0x85ebca6b;
      z = (z ^ (z >>> 13)) * 0xc2b2ae35;
      return z ^ (z >>> 16);
    }
    // Stafford's variant 13 of the one for 64 bits.
    long z = (long) keySlot << Integer.SIZE | combination;
    z = (z ^ (z >>> 30)) * 0xbf58476d1ce4e5b9L;
    z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
    return z ^ (z >>> 31);
  }

  private static boolean fits(int keySlot, int combination) {
    return (combination >>> COMBINATION_BITS | keySlot >>> Integer.SIZE - COMBINATION_BITS) == 0;
  }

  /**
   * Finds for each hash a set that is likely the right one, or {@link KeyTable#NO_SLOT}: all waits
   * for memory overlap, as in {@link KeyTable#resolve}.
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

  /** Whether the guess for a key and a combination is right. */
  boolean isRight(int guess, int keySlot, int combination) {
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
   * Adds a set unless there is one with its key and its combination.
   *
   * @return that, or {@link KeyTable#NO_SLOT} if the set was added, which the store must have next
   */
  int putIfAbsent(int keySlot, int combination, int set) {
    int tag = (int) hash(keySlot, combination);
    boolean fits = fits(keySlot, combination);
    if (allFit && fits) {
      return index.putIfAbsent(tag, set);
    }
    int known = find(keySlot, combination);
    if (known == KeyTable.NO_SLOT) {
      allFit &= fits;
      index.add(tag, set);
    }
    return known;
  }
}
