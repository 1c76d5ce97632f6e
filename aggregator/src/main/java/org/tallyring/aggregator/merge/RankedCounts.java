package org.tallyring.aggregator.merge;

import java.util.Arrays;
import java.util.List;

/**
 * Keys with their counts, ordered by descending count, then by ascending unsigned key bytes.
 * Immutable.
 *
 * <p>The keys are stored in one array, as on the wire. An aggregator holds 1,000 per range, metric
 * and window, and an object per key would take three times the key's size.
 */
public final class RankedCounts {

  public static final RankedCounts EMPTY =
      new RankedCounts(new byte[0], new int[] {0}, new long[0], Quality.EXACT);

  private final byte[] keys;
  // Key i is keys[offsets[i], offsets[i + 1]).
  private final int[] offsets;
  private final long[] counts;

  private final Quality quality;

  private RankedCounts(byte[] keys, int[] offsets, long[] counts, Quality quality) {
    this.keys = keys;
    this.offsets = offsets;
    this.counts = counts;

    this.quality = quality;
  }

  /** Returns the same rows with a different quality. */
  public RankedCounts with(Quality other) {
    return new RankedCounts(keys, offsets, counts, other);
  }

  public Quality quality() {
    return quality;
  }

  /**
   * Creates a ranking from received columns.
   *
   * @param keys the concatenated keys; not copied, so the caller must not modify them
   * @throws IllegalArgumentException if the columns are inconsistent or unsorted, which would
   *     silently corrupt a merge
   */
  public static RankedCounts of(byte[] keys, List<Integer> keyLengths, List<Long> counts) {
    int size = keyLengths.size();
    if (counts.size() != size) {
      throw new IllegalArgumentException(
          "counts: " + counts.size() + " (expected: one for each of " + size + " keys)");
    }
    int[] offsets = new int[size + 1];
    long[] countColumn = new long[size];
    long end = 0;
    for (int i = 0; i < size; i++) {
      int length = keyLengths.get(i);
      end += Integer.toUnsignedLong(length);
      if (end > keys.length) {
        break;
      }
      offsets[i + 1] = (int) end;
      countColumn[i] = counts.get(i);
    }
    if (end != keys.length) {
      throw new IllegalArgumentException(
          "keyLengths: sum " + end + " (expected: " + keys.length + ", the bytes of all keys)");
    }
    RankedCounts ranking = new RankedCounts(keys, offsets, countColumn, Quality.EXACT);
    for (int i = 1; i < size; i++) {
      if (ranking.compare(i - 1, ranking, i) >= 0) {
        throw new IllegalArgumentException(
            "ranking: row " + i + " does not come after the row before it (expected: rank order)");
      }
    }
    return ranking;
  }

  public int size() {
    return counts.length;
  }

  /** Returns a copy of the key at an index; 0 is the top rank. */
  public byte[] key(int index) {
    return Arrays.copyOfRange(keys, offsets[index], offsets[index + 1]);
  }

  /** Returns the count at an index; 0 is the top rank. */
  public long count(int index) {
    return counts[index];
  }

  /** Returns the rows with a count of at least {@code lowest}. */
  RankedCounts downTo(long lowest) {
    int size = size();
    while (size > 0 && counts[size - 1] < lowest) {
      size--;
    }
    return first(size);
  }

  /** Returns the top {@code k} rows, or all if there are fewer. */
  RankedCounts first(int k) {
    return k >= size()
        ? this
        : new RankedCounts(
            Arrays.copyOf(keys, offsets[k]),
            Arrays.copyOf(offsets, k + 1),
            Arrays.copyOf(counts, k),
            quality);
  }

  /**
   * Returns a negative value if this ranking's row ranks ahead of the other's, positive if behind.
   */
  int compare(int index, RankedCounts other, int otherIndex) {
    int byCount = Long.compare(other.counts[otherIndex], counts[index]);
    return byCount != 0
        ? byCount
        : Arrays.compareUnsigned(
            keys,
            offsets[index],
            offsets[index + 1],
            other.keys,
            other.offsets[otherIndex],
            other.offsets[otherIndex + 1]);
  }

  /** Builds a ranking from rows that are added in rank order. Not thread-safe. */
  static final class Builder {

    private byte[] keys = new byte[256];
    private final int[] offsets;
    private final long[] counts;

    private int size;

    Builder(int capacity) {
      offsets = new int[capacity + 1];
      counts = new long[capacity];
    }

    int size() {
      return size;
    }

    void add(RankedCounts from, int index) {
      int start = from.offsets[index];
      int length = from.offsets[index + 1] - start;
      int end = offsets[size] + length;
      if (end > keys.length) {
        keys = Arrays.copyOf(keys, Math.max(end, 2 * keys.length));
      }
      System.arraycopy(from.keys, start, keys, offsets[size], length);
      counts[size] = from.counts[index];

      offsets[++size] = end;
    }

    RankedCounts build() {
      return new RankedCounts(
          Arrays.copyOf(keys, offsets[size]),
          Arrays.copyOf(offsets, size + 1),
          Arrays.copyOf(counts, size),
          Quality.EXACT);
    }
  }
}
