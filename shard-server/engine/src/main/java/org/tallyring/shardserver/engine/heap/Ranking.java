package org.tallyring.shardserver.engine.heap;

import java.util.Arrays;
import java.util.stream.IntStream;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.slot.CountQuality;

/**
 * The top keys of a metric in one window of one range, ordered by descending count and then by
 * ascending unsigned key bytes. Counts of 0 are omitted; negative counts are ranked.
 *
 * <p>Immutable, provided that callers do not modify the arrays that they pass in.
 */
public final class Ranking {

  public static final Ranking EMPTY = new Ranking(new byte[0][], new long[0], 0);

  /** The size of a count and a key length. */
  private static final int ENTRY_OVERHEAD_BYTES = 16;

  private volatile RankedKeys keys;
  private final long[] counts;
  private final long revision;
  private final CountQuality quality;

  /**
   * The arrays are in rank order, and are not copied.
   *
   * @param revision the number of batches that corrected the window after it became final
   */
  public Ranking(byte[][] keys, long[] counts, long revision) {
    this(new RankedKeys.Inline(keys), counts, revision, CountQuality.EXACT);
  }

  /** A ranking of keys in a key table. The arrays are in rank order, and are not copied. */
  Ranking(KeyTable keys, int[] slots, long[] counts, long revision) {
    this(new RankedKeys.OfTable(keys.frozenKeys(), slots), counts, revision, CountQuality.EXACT);
  }

  private Ranking(RankedKeys keys, long[] counts, long revision, CountQuality quality) {
    this.keys = keys;
    this.counts = counts;
    this.revision = revision;
    this.quality = quality;
  }

  public Ranking with(CountQuality other) {
    return new Ranking(keys, counts, revision, other);
  }

  /**
   * The number of leading entries that fit a size limit, on the wire and in the reader's memory.
   *
   * @param maxBytes covers keys, counts and lengths
   */
  public int placesWithin(long maxBytes) {
    long left = maxBytes;
    for (int rank = 0; rank < size(); rank++) {
      left -= keys.length(rank) + ENTRY_OVERHEAD_BYTES;
      if (left < 0) {
        return rank;
      }
    }
    return size();
  }

  /** The leading entries with a count of at least {@code lowest}. */
  public Ranking downTo(long lowest) {
    int size = size();
    while (size > 0 && counts[size - 1] < lowest) {
      size--;
    }
    RankedKeys leading = keys instanceof RankedKeys.Inline ? copyOfKeys(size) : keys;
    return new Ranking(leading, Arrays.copyOf(counts, size), revision, quality);
  }

  /** Copies the ranked keys of an abandoned table, which would otherwise stay on the heap whole. */
  public void releaseAbandonedKeys() {
    if (keys instanceof RankedKeys.OfTable table && table.store().isAbandoned()) {
      keys = copyOfKeys(size());
    }
  }

  private RankedKeys copyOfKeys(int size) {
    return new RankedKeys.Inline(
        IntStream.range(0, size).mapToObj(this::key).toArray(byte[][]::new));
  }

  public CountQuality quality() {
    return quality;
  }

  public int size() {
    return counts.length;
  }

  /** The number of batches that corrected the window after it became final. */
  public long revision() {
    return revision;
  }

  /** The key at a rank, counted from 0. */
  public byte[] key(int rank) {
    return keys.key(rank);
  }

  /** The count at a rank, counted from 0. */
  public long count(int rank) {
    return counts[rank];
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Ranking ranking
        && revision == ranking.revision
        && quality.equals(ranking.quality)
        && Arrays.equals(counts, ranking.counts)
        && hasKeysOf(ranking);
  }

  private boolean hasKeysOf(Ranking other) {
    for (int rank = 0; rank < size(); rank++) {
      if (!Arrays.equals(key(rank), other.key(rank))) {
        return false;
      }
    }
    return true;
  }

  @Override
  public int hashCode() {
    int keysHash = 1;
    for (int rank = 0; rank < size(); rank++) {
      keysHash = 31 * keysHash + Arrays.hashCode(key(rank));
    }
    return 31 * (31 * keysHash + Arrays.hashCode(counts))
        + Long.hashCode(revision)
        + quality.hashCode();
  }

  @Override
  public String toString() {
    return "Ranking[size=" + size() + ", revision=" + revision + "]";
  }
}
