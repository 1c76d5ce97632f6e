package org.tallyring.shardserver.engine.strategy;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * One partition of a {@link FrequentKeys} sketch: a small hash table with linear probing.
 *
 * <p>Each key's hash and length are cached in an array. A purge rebuilds all tables while the
 * range's writer waits, and so reads only sequential arrays and dereferences no key: about 10 ns
 * per key, compared with 100 ns for a map of objects.
 */
final class FrequentPart {

  private static final int INITIAL_CAPACITY = 8;

  /** The heap overhead of the object and its arrays, excluding their elements. */
  private static final int OBJECT_BYTES = 32 + 3 * 16;

  private static final int SLOT_BYTES = 4 + 8 + 8;

  /** Null at free entries. */
  private @Nullable ByteString[] keys;

  /** The key's hash in the upper half, its length in the lower. */
  private long[] hashAndLengths;

  private long[] counts;
  private int size;

  /** Receives a key and its count. */
  @FunctionalInterface
  interface Visitor {
    void visit(ByteString key, long count);
  }

  FrequentPart() {
    keys = new @Nullable ByteString[INITIAL_CAPACITY];
    hashAndLengths = new long[INITIAL_CAPACITY];
    counts = new long[INITIAL_CAPACITY];
  }

  FrequentPart copy() {
    FrequentPart copy = new FrequentPart();
    copy.keys = keys.clone();
    copy.hashAndLengths = hashAndLengths.clone();
    copy.counts = counts.clone();
    copy.size = size;
    return copy;
  }

  int size() {
    return size;
  }

  /** The approximate heap size, excluding the keys. */
  long bytes() {
    return OBJECT_BYTES + (long) keys.length * SLOT_BYTES;
  }

  /** The count of a key; 0 if it is absent. */
  long count(ByteString key) {
    return counts[indexOf(key, key.hashCode())];
  }

  /** Adds to a key's count, and returns whether the key is new. */
  boolean add(ByteString key, long delta) {
    int hash = key.hashCode();
    int index = indexOf(key, hash);
    if (keys[index] != null) {
      counts[index] += delta;
      return false;
    }
    put(index, key, (long) hash << Integer.SIZE | key.size(), delta);
    if (size > keys.length / 4 * 3) {
      rebuild(keys.length * 2, 0);
    }
    return true;
  }

  /** Copies all counts into an array at {@code from}, and returns the next index. */
  int copyCounts(long[] into, int from) {
    int next = from;
    for (int index = 0; index < keys.length; index++) {
      if (keys[index] != null) {
        into[next++] = counts[index];
      }
    }
    return next;
  }

  /**
   * Subtracts an amount from every count, and evicts the keys with nothing left.
   *
   * @return the total length of the evicted keys
   */
  long purge(long amount) {
    int kept = 0;
    long droppedBytes = 0;
    for (int index = 0; index < keys.length; index++) {
      if (counts[index] > amount) {
        kept++;
      } else {
        // A free entry has the length 0.
        droppedBytes += (int) hashAndLengths[index];
      }
    }
    int capacity = INITIAL_CAPACITY;
    while (kept > capacity / 4 * 3) {
      capacity *= 2;
    }
    rebuild(capacity, amount);
    return droppedBytes;
  }

  /** Visits all keys, in any order. */
  void forEach(Visitor visitor) {
    for (int index = 0; index < keys.length; index++) {
      ByteString key = keys[index];
      if (key != null) {
        visitor.visit(key, counts[index]);
      }
    }
  }

  private void rebuild(int capacity, long amount) {
    @Nullable ByteString[] oldKeys = keys;
    long[] oldHashAndLengths = hashAndLengths;
    long[] oldCounts = counts;
    keys = new @Nullable ByteString[capacity];
    hashAndLengths = new long[capacity];
    counts = new long[capacity];
    size = 0;
    for (int index = 0; index < oldKeys.length; index++) {
      ByteString key = oldKeys[index];
      if (key != null && oldCounts[index] > amount) {
        int free = homeIndex((int) (oldHashAndLengths[index] >>> Integer.SIZE));
        while (keys[free] != null) {
          free = free + 1 & capacity - 1;
        }
        put(free, key, oldHashAndLengths[index], oldCounts[index] - amount);
      }
    }
  }

  private void put(int index, ByteString key, long hashAndLength, long count) {
    keys[index] = key;
    hashAndLengths[index] = hashAndLength;
    counts[index] = count;
    size++;
  }

  /** The index of a key, or of the free entry where it would go. */
  private int indexOf(ByteString key, int hash) {
    int mask = keys.length - 1;
    int index = homeIndex(hash);
    for (ByteString stored = keys[index]; stored != null; stored = keys[index]) {
      if ((int) (hashAndLengths[index] >>> Integer.SIZE) == hash && stored.equals(key)) {
        break;
      }
      index = index + 1 & mask;
    }
    return index;
  }

  private int homeIndex(int hash) {
    // The top bits are the same for all keys of a part.
    return spread(hash) >>> Byte.SIZE & keys.length - 1;
  }

  /** Spreads a hash so that its top bits can select a part. */
  static int spread(int hash) {
    return hash * 0x9E3779B9;
  }
}
