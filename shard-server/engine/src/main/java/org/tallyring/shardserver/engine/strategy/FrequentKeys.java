package org.tallyring.shardserver.engine.strategy;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.tallyring.shardserver.engine.key.FreezableTree;

/**
 * Finds the heavy hitters of a stream in bounded memory, with an error bound. It uses the counters
 * of Misra and Gries (Finding Repeated Elements, 1982) with the purge of Anderson et al. (A
 * High-Performance Algorithm for Identifying Frequent Items in Data Streams, IMC 2017), as
 * DataSketches' frequent items do.
 *
 * <p>The sketch holds at most 3/4 of the map size. One more key triggers a purge, which subtracts
 * the median count from every count and evicts those that reach 0. The sum of the medians is {@link
 * #maxError}. A key's true count lies between its stored count, 0 if absent, and that plus the
 * error.
 *
 * <p>DataSketches' class is unsuitable because it takes the median of a sample of its table, whose
 * layout serialization does not preserve. An engine restored from a snapshot would evict different
 * keys than one that kept running. The median of all counts depends only on the counts.
 */
public final class FrequentKeys {

  static final int DEFAULT_MAP_SIZE = 4096;

  static final int MIN_MAP_SIZE = 8;

  /**
   * Keeps the range's pause under 10 ms when one batch purges all five current buckets of a metric.
   */
  static final int MAX_MAP_SIZE = 1 << 16;

  /** Map entries per part, the unit of copy-on-write after a freeze. */
  private static final int KEYS_PER_PART = 64;

  /** The heap overhead of a key, excluding its bytes and its table entry. */
  private static final int KEY_BYTES = 24 + 16;

  /** A key and its count. */
  public record Entry(ByteString key, long count) {}

  private static final Comparator<Entry> BY_KEY =
      Comparator.comparing(Entry::key, ByteString.unsignedLexicographicalComparator());

  private static final Comparator<Entry> RANK_ORDER =
      Comparator.comparingLong(Entry::count).reversed().thenComparing(BY_KEY);

  private final int mapSize;
  private final int parts;
  private final FreezableTree<FrequentPart> counts;
  private int size;
  private long keyBytes;
  private long maxError;

  /**
   * Creates an empty sketch.
   *
   * @param mapSize a power of two, {@value #MIN_MAP_SIZE} to {@value #MAX_MAP_SIZE}
   */
  FrequentKeys(int mapSize) {
    if (Integer.bitCount(mapSize) != 1 || mapSize < MIN_MAP_SIZE || mapSize > MAX_MAP_SIZE) {
      throw new IllegalArgumentException(
          "mapSize: "
              + mapSize
              + " (expected: a power of two, "
              + MIN_MAP_SIZE
              + ".."
              + MAX_MAP_SIZE
              + ")");
    }
    this.mapSize = mapSize;
    this.parts = Math.max(1, mapSize / KEYS_PER_PART);
    this.counts = new FreezableTree<>(FrequentPart::copy);
  }

  private FrequentKeys(FrequentKeys other) {
    mapSize = other.mapSize;
    parts = other.parts;
    counts = other.counts.frozen();
    size = other.size;
    keyBytes = other.keyBytes;
    maxError = other.maxError;
  }

  /** A view that later changes do not affect. Any thread may read it. */
  FrequentKeys frozen() {
    return new FrequentKeys(this);
  }

  /** Uses the top bits of the spread hash; the table within a part uses lower ones. */
  private int partOf(ByteString key) {
    int spread = FrequentPart.spread(key.hashCode());
    return (int) (Integer.toUnsignedLong(spread) * parts >>> Integer.SIZE);
  }

  int mapSize() {
    return mapSize;
  }

  int size() {
    return size;
  }

  /** The bound on the absolute error of any count. */
  public long maxError() {
    return maxError;
  }

  /** The approximate heap size. */
  long bytes() {
    long[] bytes = {counts.bytes() + (long) size * KEY_BYTES + keyBytes};
    counts.forEach((index, part) -> bytes[0] += part.bytes());
    return bytes[0];
  }

  /**
   * Adds to a key's count.
   *
   * @param key is retained, so it must not be a view of a larger buffer
   * @param delta ignored unless positive
   * @return the number of evicted keys
   */
  int add(ByteString key, long delta) {
    if (delta <= 0) {
      return 0;
    }
    if (counts.forWriting(partOf(key), FrequentPart::new).add(key, delta)) {
      size++;
      keyBytes += key.size();
    }
    return size > capacity() ? purge() : 0;
  }

  int capacity() {
    return mapSize / 4 * 3;
  }

  /** A sketch with the same error bound and no keys. */
  FrequentKeys emptied() {
    FrequentKeys empty = new FrequentKeys(mapSize);
    empty.maxError = maxError;
    return empty;
  }

  /** Adds another sketch's counts and error bound. */
  void merge(FrequentKeys other) {
    merge(other, List.of());
  }

  /** Adds a sketch that has further counts in a list, in which a key may repeat. */
  void merge(FrequentKeys other, List<Entry> further) {
    List<Entry> all = new ArrayList<>(further);
    other.forEach((key, count) -> all.add(new Entry(key, count)));
    all.sort(BY_KEY);
    long count = 0;
    for (int i = 0; i < all.size(); i++) {
      count += all.get(i).count;
      if (i + 1 == all.size() || !all.get(i + 1).key.equals(all.get(i).key)) {
        add(all.get(i).key, count);
        count = 0;
      }
    }
    maxError += other.maxError;
  }

  /** Visits each stored key that matches. */
  public void forEachKey(Predicate<ByteString> matches, Consumer<ByteString> consumer) {
    forEach((key, count) -> {
      if (matches.test(key)) {
        consumer.accept(key);
      }
    });
  }

  /** A copy without the matching keys, or this object if none matches. */
  FrequentKeys without(Predicate<ByteString> keys) {
    Set<ByteString> removed = new HashSet<>();
    forEachKey(keys, removed::add);
    if (removed.isEmpty()) {
      return this;
    }
    FrequentKeys rest = emptied();
    entries().stream()
        .filter(entry -> !removed.contains(entry.key))
        .forEach(entry -> rest.add(entry.key, entry.count));
    return rest;
  }

  /** The upper bound of a key's count; 0 if the key is not stored. */
  public long count(ByteString key) {
    FrequentPart part = counts.get(partOf(key));
    long count = part == null ? 0 : part.count(key);
    return count == 0 ? 0 : count + maxError;
  }

  /** The top {@code k} keys in rank order, with the upper bounds of their counts. */
  List<Entry> best(int k) {
    PriorityQueue<Entry> best = new PriorityQueue<>(RANK_ORDER.reversed());
    forEach((key, count) -> {
      if (best.size() < k || count + maxError >= best.element().count) {
        best.add(new Entry(key, count + maxError));
        if (best.size() > k) {
          best.remove();
        }
      }
    });
    List<Entry> sorted = new ArrayList<>(best);
    sorted.sort(RANK_ORDER);
    return Collections.unmodifiableList(sorted);
  }

  /** All stored keys in byte order, with the lower bounds of their counts. */
  public List<Entry> entries() {
    List<Entry> all = new ArrayList<>();
    forEach((key, count) -> all.add(new Entry(key, count)));
    all.sort(BY_KEY);
    return all;
  }

  /** Restores the error bound from a snapshot, before its entries are added. */
  void restore(long restoredMaxError) {
    maxError = restoredMaxError;
  }

  private void forEach(FrequentPart.Visitor visitor) {
    counts.forEach((index, part) -> part.forEach(visitor));
  }

  private int purge() {
    long[] all = new long[size];
    int[] next = new int[1];
    counts.forEach((index, part) -> next[0] = part.copyCounts(all, next[0]));
    long median = nthSmallest(all, size / 2);
    int before = size;
    size = 0;
    for (int index = 0; index < parts; index++) {
      if (counts.get(index) != null) {
        FrequentPart part = counts.forWriting(index, FrequentPart::new);
        keyBytes -= part.purge(median);
        size += part.size();
      }
    }
    maxError += median;
    return before - size;
  }

  /**
   * Selects the value of a given rank by most-significant-byte radix selection, in a few passes for
   * any input order.
   *
   * @param values must not be negative
   * @param rank the value's index in ascending order
   */
  static long nthSmallest(long[] values, int rank) {
    long largest = 0;
    for (long value : values) {
      largest |= value;
    }
    int digits = (Long.SIZE - Long.numberOfLeadingZeros(largest) + Byte.SIZE - 1) / Byte.SIZE;
    long found = 0;
    int left = rank;
    for (int shift = (digits - 1) * Byte.SIZE; shift >= 0; shift -= Byte.SIZE) {
      int[] histogram = new int[1 << Byte.SIZE];
      for (long value : values) {
        if (value >>> shift >>> Byte.SIZE == found) {
          histogram[(int) (value >>> shift) & 0xFF]++;
        }
      }
      int digit = 0;
      while (left >= histogram[digit]) {
        left -= histogram[digit];
        digit++;
      }
      found = found << Byte.SIZE | digit;
    }
    return found;
  }
}
