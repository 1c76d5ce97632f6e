package org.tallyring.shardserver.engine.key;

import java.util.BitSet;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.topology.hash.KeyHash;

/**
 * Maps the keys of one namespace in one range to slots. A new key gets the lowest free slot. Counts
 * are stored by slot, so an increment reads its key once, however many windows it updates.
 *
 * <p>Event ids are stored by slot, and outlive the deletion of their key. Its slot is then
 * <em>reserved</em>: it holds a {@link Tombstone}, and the key gets it back if it is added again.
 *
 * <p>A {@link SlotIndex} finds slots by the low 32 bits of the key hash, since the top bits are the
 * same throughout a range. The bytes are always compared, so collisions cannot merge keys.
 *
 * <p>A lookup has two dependent cache misses (index entry, key) of 150-280 ns each, while
 * independent misses overlap at about 20 ns. So {@link #resolve} runs each step for a whole block
 * of rows in a separate loop.
 */
public final class KeyTable {

  /** The slot of an absent key. */
  public static final int NO_SLOT = -1;

  private static final byte[] FREE = {};

  private final KeyHash hash;
  private SlotIndex index = new SlotIndex();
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
  private Runnable onAbandoned = () -> {};

  /** The cached result of {@link #frozenKeys()}, which the rankings of all open windows share. */
  private @Nullable KeyStore frozen;

  private long frozenVersion;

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

  /** Sets the listener that receives the slot of each added key. */
  public void onAdded(IntConsumer listener) {
    onAdded = listener;
  }

  /** Increases whenever a slot gets or loses a key. */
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

  /** The approximate heap size. */
  public long bytes() {
    return store.bytes() + index.bytes();
  }

  /** How many keys fit into the memory that deleted keys have left behind. */
  public int reusableSlots() {
    return Math.min(freeCount, store.capacity() - (size - freeCount));
  }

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

  /** Guesses each key's slot as the first one with its tag, and prefetches those keys. */
  private void guess(long[] hashes, int count, int[] slots) {
    index.touch(hashes, count);
    for (int i = 0; i < count; i++) {
      slots[i] = index.firstWith((int) hashes[i]);
    }
    store.touch(slots, count);
  }

  /** A view of the current keys, which any thread may read while more are added. */
  public KeyStore frozenKeys() {
    KeyStore view = frozen;
    if (view == null || frozenVersion != version) {
      view = store.frozen();
      frozen = view;
      frozenVersion = version;
    }
    return view;
  }

  /**
   * Sets the listener that learns when frozen keys become {@linkplain KeyStore#isAbandoned
   * abandoned}.
   */
  public void onAbandoned(Runnable listener) {
    onAbandoned = listener;
  }

  /** Reports that the range no longer accounts for the current store. */
  public void abandon() {
    store.abandon();
    frozen = null;
    onAbandoned.run();
  }

  /** A copy of the key in a slot. */
  public byte[] key(int slot) {
    return store.get(slot);
  }

  /** See {@link KeyStore#prefix}. */
  public long keyPrefix(int slot) {
    return store.prefix(slot);
  }

  /** Compares the keys of two slots lexicographically as unsigned bytes. */
  public int compareKeys(int slot, int other) {
    return store.compare(slot, other);
  }

  private int find(int tag, byte[] bytes, int offset, int length) {
    long[] entries = index.entries(tag);
    int mask = entries.length - 1;
    for (int position = tag & mask; ; position = (position + 1) & mask) {
      long entry = entries[position];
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

  /** The slots of the keys with a prefix, which must not be empty. */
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
    KeyStore compacted = store.compacted(size);
    if (compacted != store) {
      abandon();
      store = compacted;
    }
    if (!reserve && slots.cardinality() > size - freeCount) {
      // The index does not shrink, and rebuilding it costs less than this removal did.
      index = new SlotIndex();
      for (int slot = free.nextClearBit(0); slot < size; slot = free.nextClearBit(slot + 1)) {
        index.add((int) hash.hash(store.get(slot)), slot);
      }
    }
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
   * Appends a slot from a snapshot. Its content is a key, a tombstone, or empty for a free slot.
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
