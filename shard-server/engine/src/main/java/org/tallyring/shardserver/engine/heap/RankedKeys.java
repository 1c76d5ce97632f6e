package org.tallyring.shardserver.engine.heap;

import org.tallyring.shardserver.engine.key.KeyStore;

/**
 * The keys of a ranking, indexed by rank from 0. Any thread may read them.
 *
 * <p>Most keys are already in the namespace's key table, and the open windows rank many of the same
 * ones, so a ranking refers to them by slot instead of copying them.
 */
interface RankedKeys {

  /** The caller must not modify the array. */
  byte[] key(int rank);

  int length(int rank);

  /** Keys that the ranking stores itself. */
  record Inline(byte[][] keys) implements RankedKeys {
    @Override
    public byte[] key(int rank) {
      return keys[rank];
    }

    @Override
    public int length(int rank) {
      return keys[rank].length;
    }
  }

  /** Keys of a key table, by slot. */
  record OfTable(KeyStore store, int[] slots) implements RankedKeys {
    @Override
    public byte[] key(int rank) {
      return store.get(slots[rank]);
    }

    @Override
    public int length(int rank) {
      return store.length(slots[rank]);
    }
  }
}
