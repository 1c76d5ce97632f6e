package org.tallyring.shardserver.engine.heap;

import java.util.Arrays;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.slot.SlotCounts;

/**
 * Selects the top {@code k} counts in one pass with a bounded min-heap, which rejects nearly every
 * count with one comparison.
 *
 * <p>A scan costs 1-2 ms per million counts, and nothing on the write path. Updating a heap on
 * every increment would cost about 28 ns per window, and could not handle decreasing counts.
 *
 * <p>Two optimizations keep the heap cheap. The caller can pass a <em>floor</em> that {@code k}
 * counts are likely to reach, which avoids thousands of replacements while the heap fills. It is
 * only a hint: if fewer reach it, the scan is repeated without it. Ties, which are common among
 * small counts, are first broken by an 8-byte key prefix.
 */
public final class RankingHeap implements SlotCounts.Consumer {

  /** A floor that omits nothing. */
  public static final long NO_FLOOR = Long.MIN_VALUE;

  private static final int INITIAL_CAPACITY = 16;

  private final KeyTable keys;
  private final int k;

  // One element longer than the heap: the last one is scratch space for the element being sifted.
  private long[] counts;
  private long[] prefixes;
  private int[] slots;
  private int size;

  RankingHeap(KeyTable keys, int k) {
    if (k < 1) {
      throw new IllegalArgumentException("k: " + k + " (expected: at least 1)");
    }
    this.keys = keys;
    this.k = k;
    int capacity = Math.min(k, INITIAL_CAPACITY) + 1;
    counts = new long[capacity];
    prefixes = new long[capacity];
    slots = new int[capacity];
  }

  /**
   * Ranks the top {@code k} counts.
   *
   * @param revision the revision that the ranking reports
   * @param likelyFloor a count that {@code k} counts are likely to reach
   * @param floor lower counts are omitted
   */
  public static Ranking rank(
      KeyTable keys, SlotCounts counts, long revision, int k, long likelyFloor, long floor) {
    RankingHeap heap = new RankingHeap(keys, k);
    int lower = counts.forEach(Math.max(likelyFloor, floor), heap);
    if (heap.size < k && lower > 0 && likelyFloor > floor) {
      heap.size = 0;
      counts.forEach(floor, heap);
    }
    return heap.drain(revision);
  }

  @Override
  public void accept(int slot, long count) {
    if (size == k && count < counts[0]) {
      return;
    }
    if (size < k && size == counts.length - 1) {
      int larger = (int) Math.min(k, size * 2L) + 1;
      counts = Arrays.copyOf(counts, larger);
      prefixes = Arrays.copyOf(prefixes, larger);
      slots = Arrays.copyOf(slots, larger);
    }
    int incoming = counts.length - 1;
    counts[incoming] = count;
    prefixes[incoming] = keys.keyPrefix(slot);
    slots[incoming] = slot;
    if (size < k) {
      size++;
      siftUp(size - 1, incoming);
    } else if (isWorse(0, incoming)) {
      siftDown(incoming);
    }
  }

  int size() {
    return size;
  }

  /** The count of the lowest-ranked element. The heap must not be empty. */
  long worstCount() {
    return counts[0];
  }

  int worstSlot() {
    return slots[0];
  }

  /** Empties the heap into a ranking. */
  Ranking drain(long revision) {
    int[] rankedSlots = new int[size];
    long[] rankedCounts = new long[size];
    drainTo(rankedSlots, rankedCounts);
    return new Ranking(keys, rankedSlots, rankedCounts, revision);
  }

  /** Empties the heap in rank order into arrays of at least {@link #size()} elements. */
  void drainTo(int[] rankedSlots, long[] rankedCounts) {
    int outgoing = counts.length - 1;
    while (size > 0) {
      size--;
      rankedSlots[size] = slots[0];
      rankedCounts[size] = counts[0];
      copy(size, outgoing);
      siftDown(outgoing);
    }
  }

  /** Sifts the scratch element up from a vacant index. */
  private void siftUp(int from, int element) {
    int at = from;
    while (at > 0) {
      int parent = (at - 1) >>> 1;
      if (!isWorse(element, parent)) {
        break;
      }
      copy(parent, at);
      at = parent;
    }
    copy(element, at);
  }

  /** Replaces the root with the scratch element, and sifts it down. */
  private void siftDown(int element) {
    int at = 0;
    while (true) {
      int child = 2 * at + 1;
      if (child >= size) {
        break;
      }
      if (child + 1 < size && isWorse(child + 1, child)) {
        child++;
      }
      if (!isWorse(child, element)) {
        break;
      }
      copy(child, at);
      at = child;
    }
    copy(element, at);
  }

  private void copy(int from, int to) {
    counts[to] = counts[from];
    prefixes[to] = prefixes[from];
    slots[to] = slots[from];
  }

  private boolean isWorse(int element, int other) {
    if (counts[element] != counts[other]) {
      return counts[element] < counts[other];
    }
    if (prefixes[element] != prefixes[other]) {
      return prefixes[element] > prefixes[other];
    }
    return keys.compareKeys(slots[element], slots[other]) > 0;
  }
}
