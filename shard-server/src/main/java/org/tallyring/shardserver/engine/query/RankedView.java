package org.tallyring.shardserver.engine.query;

import java.util.Arrays;
import org.tallyring.shardserver.engine.counts.CountQuality;
import org.tallyring.shardserver.engine.counts.Ranking;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.state.CountsVersion;

/**
 * All keys of one metric in one interval of one range, sorted as they are ranked. Immutable, while
 * the counts go on: what answers ranks without a scan, and pages that fit each other.
 *
 * <p>It holds the slot and the count of each ranked key, 12 bytes. A place is found by binary
 * search: 17 comparisons at 150,000 keys. The count of a key is found by looking where the present
 * count would stand; only if it has changed since, one pass over the slots finds it, some
 * microseconds for 16 thousand keys. A fourth column with the place of each slot would spare that
 * for 4 bytes a key, and more where few of many keys are counted.
 *
 * <p>A count-of-counts per metric and bucket was the alternative. It answers ranks but for ties,
 * which are most keys wherever counts are small, and neither neighbours nor pages; and it costs
 * every increment an update of two places, also when nobody asks for a rank.
 *
 * <p>Keys are read from the namespace's table, which only grows but is not thread-safe: belongs to
 * the range's writer, like the engine.
 */
public final class RankedView {

  private static final int NOT_RANKED = -1;

  private final KeyTable keys;
  private final int[] slots;
  private final long[] counts;
  private final long revision;
  private final CountQuality quality;
  private final CountsVersion state;

  RankedView(
      KeyTable keys,
      int[] slots,
      long[] counts,
      long revision,
      CountQuality quality,
      CountsVersion state) {
    this.keys = keys;
    this.slots = slots;
    this.counts = counts;
    this.revision = revision;
    this.quality = quality;
    this.state = state;
  }

  /** How many keys are ranked. */
  public int size() {
    return slots.length;
  }

  /** How many batches corrected the interval after it was final. */
  public long revision() {
    return revision;
  }

  /** How good the counts are that it shows. */
  public CountQuality quality() {
    return quality;
  }

  /** The state of the counts that it shows. */
  public CountsVersion state() {
    return state;
  }

  /** The count in a place, 0 for the best. */
  public long count(int place) {
    return counts[place];
  }

  /**
   * The place of a key, 0 for the best, or -1 if it is not ranked.
   *
   * @param likelyCount the count it has now: where it is the one of the view too, the place is
   *     found at once
   */
  public int place(byte[] key, long likelyCount) {
    int slot = keys.slotOf(key);
    if (slot == KeyTable.NO_SLOT) {
      return NOT_RANKED;
    }
    int likely = before(likelyCount, key);
    if (likely < slots.length && slots[likely] == slot) {
      return likely;
    }
    for (int place = 0; place < slots.length; place++) {
      if (slots[place] == slot) {
        return place;
      }
    }
    return NOT_RANKED;
  }

  /** How many keys come before a key of this count, which may itself be ranked here or not. */
  public int before(long count, byte[] key) {
    int low = 0;
    int high = slots.length;
    while (low < high) {
      int middle = (low + high) >>> 1;
      boolean comesBefore =
          counts[middle] != count
              ? counts[middle] > count
              : Arrays.compareUnsigned(keys.key(slots[middle]), key) < 0;
      if (comesBefore) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /** Whether a key is the one in a place. */
  public boolean isAt(int place, byte[] key) {
    return Arrays.equals(keys.key(slots[place]), key);
  }

  /** The rows in the places {@code [from, to)}, or as many of them as there are. */
  public Ranking rows(int from, int to) {
    int first = Math.max(0, from);
    int size = Math.max(0, Math.min(to, slots.length) - first);
    byte[][] rowKeys = new byte[size][];
    long[] rowCounts = new long[size];
    for (int i = 0; i < size; i++) {
      rowKeys[i] = keys.key(slots[first + i]);
      rowCounts[i] = counts[first + i];
    }
    return new Ranking(rowKeys, rowCounts, revision).with(quality);
  }
}
