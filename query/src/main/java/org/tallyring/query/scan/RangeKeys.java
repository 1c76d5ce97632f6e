package org.tallyring.query.scan;

import com.google.common.base.Suppliers;
import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;

/** Keys, numbered by slot from 0. Immutable. */
public interface RangeKeys {

  /**
   * The keys of a list, whose indexes are their slots.
   *
   * @param existing see {@link #exists}
   */
  static RangeKeys of(List<ByteString> keys, IntPredicate existing) {
    // Each key has a string object and an array.
    Supplier<Long> bytes =
        Suppliers.memoize(() -> keys.stream().mapToLong(key -> 48L + key.size()).sum());
    return new RangeKeys() {
      @Override
      public void forEachPart(ObjLongConsumer<Object> parts) {
        parts.accept(this, bytes.get());
      }

      @Override
      public boolean exists(int slot) {
        return existing.test(slot);
      }

      @Override
      public int size() {
        return keys.size();
      }

      @Override
      public int slotOf(ByteString key) {
        return keys.indexOf(key);
      }

      @Override
      public byte[] get(int slot) {
        return keys.get(slot).toByteArray();
      }

      @Override
      public int compare(int slot, int other) {
        return ByteString.unsignedLexicographicalComparator()
            .compare(keys.get(slot), keys.get(other));
      }
    };
  }

  /** Reports the heap that a view of these keys may retain beyond the state of their range. */
  void forEachPart(ObjLongConsumer<Object> parts);

  /** Whether the range has dropped these keys, as it does when it evicts their namespace. */
  default boolean isAbandoned() {
    return false;
  }

  /** The number of keys. */
  int size();

  /** Whether the range holds a slot's key. It does not if the key was deleted, or only named. */
  boolean exists(int slot);

  /** The slot of a key, or -1. It may take a pass over all keys. */
  int slotOf(ByteString key);

  /** A copy of a key. */
  byte[] get(int slot);

  /** The 8 bytes of a key from {@code 8 * index} on, big-endian and padded with zeros. */
  default long word(int slot, int index) {
    byte[] key = get(slot);
    int start = Math.min(key.length, index * Long.BYTES);
    return Longs.fromByteArray(Arrays.copyOfRange(key, start, start + Long.BYTES));
  }

  /** Compares a key with one that need not have a slot, as unsigned bytes. */
  default int compare(int slot, byte[] other) {
    return Arrays.compareUnsigned(get(slot), other);
  }

  /** Compares two keys as unsigned bytes. */
  int compare(int slot, int other);
}
