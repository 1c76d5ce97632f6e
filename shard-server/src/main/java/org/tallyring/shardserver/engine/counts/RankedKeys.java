package org.tallyring.shardserver.engine.counts;

import org.tallyring.shardserver.engine.key.KeyStore;

/**
 * The keys of a ranking by place, 0 for the best. Readable on any thread.
 *
 * <p>Most are in the namespace's table already, and every open window ranks many of the same ones:
 * a ranking says where they are and does not copy them.
 */
interface RankedKeys {

  /** The key in a place; not to be written to. */
  byte[] key(int place);

  /** How long the key in a place is. */
  int length(int place);

  /** Keys that are nowhere else. */
  record Own(byte[][] keys) implements RankedKeys {
    @Override
    public byte[] key(int place) {
      return keys[place];
    }

    @Override
    public int length(int place) {
      return keys[place].length;
    }
  }

  /** Keys of a table, by slot. */
  record OfTable(KeyStore store, int[] slots) implements RankedKeys {
    @Override
    public byte[] key(int place) {
      return store.get(slots[place]);
    }

    @Override
    public int length(int place) {
      return store.length(slots[place]);
    }
  }
}
