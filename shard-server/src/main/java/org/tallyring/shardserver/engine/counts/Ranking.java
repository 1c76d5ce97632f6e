package org.tallyring.shardserver.engine.counts;

import java.util.Arrays;
import java.util.List;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.strategy.FrequentKeys;

/**
 * The keys with the highest counts of a metric in one window of one range, best first: higher count
 * first, equal counts by the keys' bytes, ascending and unsigned. A count of 0 is not ranked, a
 * negative one is.
 *
 * <p>Immutable by convention: nobody writes to the arrays given.
 */
public final class Ranking {

  /** The ranking of a window in which nothing was counted. */
  public static final Ranking EMPTY = new Ranking(new byte[0][], new long[0], 0);

  /** What a count and a key's length take. */
  private static final int BYTES_BESIDE = 16;

  private final RankedKeys keys;
  private final long[] counts;
  private final long revision;
  private final CountQuality quality;

  /**
   * A ranking.
   *
   * @param keys the keys, best first; not copied
   * @param counts their counts; not copied
   * @param revision how many batches corrected the window after it was final
   */
  public Ranking(byte[][] keys, long[] counts, long revision) {
    this(new RankedKeys.Own(keys), counts, revision, CountQuality.EXACT);
  }

  /**
   * A ranking of keys that are in a table.
   *
   * @param slots the slots of the keys, best first; not copied
   */
  Ranking(KeyTable keys, int[] slots, long[] counts, long revision) {
    this(new RankedKeys.OfTable(keys.frozenKeys(), slots), counts, revision, CountQuality.EXACT);
  }

  private Ranking(RankedKeys keys, long[] counts, long revision, CountQuality quality) {
    this.keys = keys;
    this.counts = counts;
    this.revision = revision;
    this.quality = quality;
  }

  /** The ranking of frequent keys, which are in its order. */
  public static Ranking of(List<FrequentKeys.Entry> best, long revision) {
    return new Ranking(
        best.stream().map(entry -> entry.key().toByteArray()).toArray(byte[][]::new),
        best.stream().mapToLong(FrequentKeys.Entry::count).toArray(),
        revision);
  }

  /** The same with counts of another quality. */
  public Ranking with(CountQuality other) {
    return new Ranking(keys, counts, revision, other);
  }

  /**
   * How many of the first places take at most so much, on their way and where they are read.
   *
   * @param maxBytes of keys, counts and lengths
   */
  public int placesWithin(long maxBytes) {
    long left = maxBytes;
    for (int place = 0; place < size(); place++) {
      left -= keys.length(place) + BYTES_BESIDE;
      if (left < 0) {
        return place;
      }
    }
    return size();
  }

  /** The first places, down to a count. */
  public Ranking downTo(long lowest) {
    int size = size();
    while (size > 0 && counts[size - 1] < lowest) {
      size--;
    }
    return new Ranking(keys, Arrays.copyOf(counts, size), revision, quality);
  }

  /** How good the counts are. */
  public CountQuality quality() {
    return quality;
  }

  /** How many keys it has. */
  public int size() {
    return counts.length;
  }

  /** How many batches corrected the window after it was final. */
  public long revision() {
    return revision;
  }

  /** The key in a place, 0 for the best. */
  public byte[] key(int place) {
    return keys.key(place);
  }

  /** The count in a place, 0 for the best. */
  public long count(int place) {
    return counts[place];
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
    for (int place = 0; place < size(); place++) {
      if (!Arrays.equals(key(place), other.key(place))) {
        return false;
      }
    }
    return true;
  }

  @Override
  public int hashCode() {
    int ofKeys = 1;
    for (int place = 0; place < size(); place++) {
      ofKeys = 31 * ofKeys + Arrays.hashCode(key(place));
    }
    return 31 * (31 * ofKeys + Arrays.hashCode(counts))
        + Long.hashCode(revision)
        + quality.hashCode();
  }

  @Override
  public String toString() {
    return "Ranking[size=" + size() + ", revision=" + revision + "]";
  }
}
