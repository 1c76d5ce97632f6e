package org.tallyring.shardserver.engine.key;

import org.jspecify.annotations.Nullable;
import org.tallyring.topology.hash.KeyHash;

/**
 * The keys of one namespace in one range, each with a slot: 0 for the first key seen, then
 * contiguous, for ever. Counts are kept by slot, so a key's bytes are looked at once per increment,
 * whatever the number of windows.
 *
 * <p>A {@link SlotIndex} finds the slots by the low 32 bits of the keys' hashes; the hash's own top
 * bits are the same for all keys of a range. The bytes are always compared: the table is exact.
 *
 * <p>A lookup waits for memory twice (entry, key), 150-280 ns each when it misses the caches, while
 * misses that do not depend on each other overlap at about 20 ns. Hence {@link #resolve} takes a
 * block of rows through these steps in separate loops, whose iterations are independent.
 */
public final class KeyTable {

  /** The slot of a key that is not here. */
  public static final int NO_SLOT = -1;

  private final KeyHash hash;
  private final SlotIndex index = new SlotIndex();
  private final KeyStore store = new KeyStore();

  private int size;

  /**
   * The last {@link #frozenKeys()}, and how many keys it has: all open windows are ranked by it.
   */
  private @Nullable KeyStore frozen;

  private int frozenAtSize;

  /** An empty table of keys of a namespace. */
  public KeyTable(String namespace) {
    hash = new KeyHash(namespace);
  }

  /** How many keys there are; their slots are below. */
  public int size() {
    return size;
  }

  /** What keys and entries take, about. */
  public long bytes() {
    return store.bytes(size) + index.bytes();
  }

  /** Whether a key is here, given where its bytes are. */
  public boolean contains(byte[] bytes, int offset, int length) {
    return find((int) hash.hash(bytes, offset, length), bytes, offset, length) != NO_SLOT;
  }

  /** The slot of a key, or {@link #NO_SLOT}. */
  public int slotOf(byte[] key) {
    return find((int) hash.hash(key), key, 0, key.length);
  }

  /** The slot of the key in a part of an array, or {@link #NO_SLOT}. */
  public int slotOf(byte[] bytes, int offset, int length) {
    return find((int) hash.hash(bytes, offset, length), bytes, offset, length);
  }

  /** The slot of a key, which is added if it is new. */
  public int slotOfAdded(byte[] bytes, int offset, int length) {
    return findOrAdd((int) hash.hash(bytes, offset, length), bytes, offset, length);
  }

  /**
   * Finds the slots of {@code count} keys in {@code bytes}, adding new keys in order.
   *
   * @param hashes scratch space
   * @param slots receives the slots
   */
  public void resolve(
      byte[] bytes, int[] starts, int[] lengths, int count, long[] hashes, int[] slots) {
    for (int i = 0; i < count; i++) {
      hashes[i] = hash.hash(bytes, starts[i], lengths[i]);
    }
    guess(hashes, count, slots);
    for (int i = 0; i < count; i++) {
      if (slots[i] == NO_SLOT || !store.matches(slots[i], bytes, starts[i], lengths[i])) {
        slots[i] = findOrAdd((int) hashes[i], bytes, starts[i], lengths[i]);
      }
    }
  }

  /** Sets the slot of each key to the first one with its tag, and prefetches those keys. */
  private void guess(long[] hashes, int count, int[] slots) {
    index.touch(hashes, count);
    for (int i = 0; i < count; i++) {
      slots[i] = index.firstWith((int) hashes[i]);
    }
    store.touch(slots, count);
  }

  /** The keys that are here now, to be read while others are added, also on another thread. */
  public KeyStore frozenKeys() {
    KeyStore known = frozen;
    if (known == null || frozenAtSize != size) {
      known = store.frozen();
      frozen = known;
      frozenAtSize = size;
    }
    return known;
  }

  /** A copy of the key in a slot. */
  public byte[] key(int slot) {
    return store.get(slot);
  }

  /** See {@link KeyStore#prefix}. */
  public long keyPrefix(int slot) {
    return store.prefix(slot);
  }

  /** Compares the keys of two slots byte by byte, as unsigned numbers. */
  public int compareKeys(int slot, int other) {
    return store.compare(slot, other);
  }

  private int find(int tag, byte[] bytes, int offset, int length) {
    long[] entries = index.entries(tag);
    int mask = entries.length - 1;
    for (int place = tag & mask; ; place = (place + 1) & mask) {
      long entry = entries[place];
      if (entry == 0) {
        return NO_SLOT;
      }
      int slot = (int) entry - 1;
      if ((int) (entry >>> 32) == tag && store.matches(slot, bytes, offset, length)) {
        return slot;
      }
    }
  }

  private int findOrAdd(int tag, byte[] bytes, int offset, int length) {
    int found = find(tag, bytes, offset, length);
    if (found != NO_SLOT) {
      return found;
    }
    int slot = size;
    store.append(slot, bytes, offset, length);
    size++;
    index.add(tag, slot);
    return slot;
  }
}
