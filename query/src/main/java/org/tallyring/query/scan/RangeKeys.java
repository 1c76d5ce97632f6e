package org.tallyring.query.scan;

import com.google.common.base.Suppliers;
import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;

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

  /** Whether these are the result of {@link #select}, and so not numbered as in their range. */
  default boolean isSelection() {
    return false;
  }

  /** Some of these keys, whose indexes become their slots. */
  default RangeKeys select(int[] slots) {
    RangeKeys all = this;
    return new RangeKeys() {
      @Override
      public void forEachPart(ObjLongConsumer<Object> parts) {
        parts.accept(this, (long) Integer.BYTES * slots.length);
        all.forEachPart(parts);
      }

      @Override
      public boolean isAbandoned() {
        return all.isAbandoned();
      }

      @Override
      public boolean isSelection() {
        return true;
      }

      @Override
      public int size() {
        return slots.length;
      }

      @Override
      public boolean exists(int slot) {
        return all.exists(slots[slot]);
      }

      @Override
      public int slotOf(ByteString key) {
        byte[] bytes = key.toByteArray();
        return IntStream.range(0, slots.length)
            .filter(slot -> compare(slot, bytes) == 0)
            .findFirst()
            .orElse(-1);
      }

      @Override
      public byte[] get(int slot) {
        return all.get(slots[slot]);
      }

      @Override
      public int compare(int slot, byte[] other) {
        return all.compare(slots[slot], other);
      }

      @Override
      public int compare(int slot, int other) {
        return all.compare(slots[slot], slots[other]);
      }
    };
  }
}
