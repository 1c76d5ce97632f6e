package org.tallyring.shardserver.engine.key;

import java.util.BitSet;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.topology.hash.KeyHash;

/**
 * The keys of one namespace in one range, each with a slot: the lowest one that is free. Counts are
 * kept by slot, so a key's bytes are looked at once per increment, whatever the number of windows.
 *
 * <p>Event ids are stored by slot, and outlive the deletion of their key. Its slot is then
 * <em>reserved</em>: it holds a {@link Tombstone}, and the key gets it back if it is added again.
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

  /** What a slot takes at least in the store and the index. */
  private static final int SLOT_BYTES = 4 * Long.BYTES;

  private static final byte[] FREE = {};

  private final KeyHash hash;
  private final SlotIndex index = new SlotIndex();
  private final BitSet free = new BitSet();
  private final BitSet reserved = new BitSet();
  private KeyStore store = new KeyStore();
  private int size;
  private int freeCount;
  private int reservedCount;

  /** No slot below this one is free. */
  private int lowestFree;

  private long version;
  private IntConsumer onAdded = slot -> {};

  /** The last {@link #frozenKeys()}, and its version: all open windows are ranked by it. */
  private @Nullable KeyStore frozen;

  private long frozenVersion;

  /** An empty table of keys of a namespace. */
  public KeyTable(String namespace) {
    hash = new KeyHash(namespace);
  }

  /** The number of slots, including free and reserved ones. */
  public int size() {
    return size;
  }

  /** The number of keys. */
  public int keyCount() {
    return size - freeCount - reservedCount;
  }

  /** Sets what receives the slot of each key that is added. */
  public void onAdded(IntConsumer listener) {
    onAdded = listener;
  }

  /** Rises whenever a slot gets or loses a key. */
  public long version() {
    return version;
  }

  /** Whether a slot has a key. */
  public boolean isLive(int slot) {
    return !free.get(slot) && !reserved.get(slot);
  }

  /** The reserved slots, ascending. The caller may free them meanwhile. */
  public int[] reservedSlots() {
    return reserved.stream().toArray();
  }

  /** The heap that keys and entries take, approximately. Free slots are room for new keys. */
  public long bytes() {
    return store.bytes(size) + index.bytes() - (long) freeCount * SLOT_BYTES;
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
    if (known == null || frozenVersion != version) {
      known = store.frozen();
      frozen = known;
      frozenVersion = version;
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
    int slot = reservedSlotOf(bytes, offset, length);
    if (slot != NO_SLOT) {
      free(slot);
    } else if (freeCount > 0) {
      lowestFree = free.nextSetBit(lowestFree);
      slot = lowestFree;
    }
    if (slot == NO_SLOT) {
      slot = size++;
      store.append(slot, bytes, offset, length);
    } else {
      free.clear(slot);
      freeCount--;
      store.replace(slot, bytes, offset, length);
    }
    index.add(tag, slot);
    version++;
    onAdded.accept(slot);
    return slot;
  }

  private int reservedSlotOf(byte[] bytes, int offset, int length) {
    return reservedCount == 0 ? NO_SLOT : slotOf(Tombstone.of(bytes, offset, length));
  }

  /** The slot that a key's event ids are stored under: its own, or the one reserved for it. */
  public int slotOfEventIds(byte[] bytes, int offset, int length) {
    int slot = slotOf(bytes, offset, length);
    return slot == NO_SLOT ? reservedSlotOf(bytes, offset, length) : slot;
  }

  /** The slots of the keys that start with some bytes, which must not be empty. */
  public IntStream slotsStartingWith(byte[] prefix) {
    return IntStream.range(0, size).filter(slot -> store.startsWith(slot, prefix) && isLive(slot));
  }

  /**
   * Removes keys.
   *
   * @param reserve whether their slots stay reserved for them
   */
  public void remove(BitSet slots, boolean reserve) {
    for (int slot = slots.nextSetBit(0); slot >= 0; slot = slots.nextSetBit(slot + 1)) {
      if (reserve) {
        byte[] key = store.get(slot);
        byte[] tombstone = Tombstone.of(key, 0, key.length);
        replace(slot, tombstone);
        index.add((int) hash.hash(tombstone), slot);
        reserved.set(slot);
        reservedCount++;
      } else {
        free(slot);
      }
    }
    store = store.compacted(size);
  }

  /** Makes a live or reserved slot available to any key. */
  public void free(int slot) {
    replace(slot, FREE);
    reservedCount -= reserved.get(slot) ? 1 : 0;
    reserved.clear(slot);
    free.set(slot);
    freeCount++;
    lowestFree = Math.min(lowestFree, slot);
  }

  private void replace(int slot, byte[] content) {
    index.remove((int) hash.hash(store.get(slot)), slot);
    store.replace(slot, content, 0, content.length);
    version++;
  }

  /**
   * Appends a slot as a snapshot has it: with a key, with a tombstone, or empty if it is free.
   *
   * @return false if another slot has the same content
   */
  public boolean restoreSlot(byte[] bytes, int offset, int length) {
    int tag = (int) hash.hash(bytes, offset, length);
    if (find(tag, bytes, offset, length) != NO_SLOT) {
      return false;
    }
    int slot = size++;
    store.append(slot, bytes, offset, length);
    version++;
    if (length == 0) {
      free.set(slot);
      freeCount++;
      return true;
    }
    index.add(tag, slot);
    if (Tombstone.is(bytes, offset, length)) {
      reserved.set(slot);
      reservedCount++;
    }
    return true;
  }
}
