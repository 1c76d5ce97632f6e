package org.tallyring.aggregator.merge;

import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.PriorityQueue;

/*
 * Why the merge is exact: a key lives in one range, so its count there is its total. A key in the
 * cluster's top K has fewer than K keys ahead of it, so it is also in its range's top K. Nothing is
 * summed and no key appears twice, which leaves a k-way merge of sorted lists.
 *
 * A range may omit keys below a requested floor. No key is missing at or above the highest floor of
 * all ranges, so the merge is truncated there. This is the threshold algorithm (Fagin, Lotem, Naor:
 * "Optimal aggregation algorithms for middleware", 2003), with each object in only one list.
 *
 * Two parts for one range would duplicate keys. They occur during a move, before the old owner
 * notices it; the higher epoch wins.
 *
 * Cost: a heap with one cursor per range, and K removals and insertions of log2(ranges) comparisons
 * each. K = 1,000 over 64 ranges takes about 6,000 comparisons.
 */

/** Merges per-range rankings into one. Pure functions. */
public final class RangeMerge {

  private RangeMerge() {}

  /** Returns the top {@code k} of all parts. If a range has several, the highest epoch wins. */
  public static MergedTopK merge(Collection<RangePart> parts, int k) {
    Map<Integer, RangePart> newest = new HashMap<>();
    parts.forEach(
        part -> newest.merge(part.rangeId(), part, (a, b) -> a.epoch() >= b.epoch() ? a : b));
    List<RankedCounts> rankings = new ArrayList<>(newest.size());
    long revision = 0;
    long floor = RangePart.NO_FLOOR;
    for (RangePart part : newest.values()) {
      rankings.add(part.ranking());
      revision += part.revision();
      floor = Math.max(floor, part.floor());
    }
    return new MergedTopK(
        top(rankings, k).downTo(floor), revision, newest.size(), floor, total(newest.values()));
  }

  private static OptionalLong total(Collection<RangePart> parts) {
    BigInteger total = BigInteger.ZERO;
    for (RangePart part : parts) {
      if (part.total().isEmpty()) {
        return part.total();
      }
      total = total.add(BigInteger.valueOf(part.total().getAsLong()));
    }
    return total.bitLength() < Long.SIZE
        ? OptionalLong.of(total.longValue())
        : OptionalLong.empty();
  }

  /** Returns the top {@code k} of rankings whose keys are disjoint. */
  static RankedCounts top(List<RankedCounts> rankings, int k) {
    PriorityQueue<Cursor> heap = new PriorityQueue<>(Math.max(1, rankings.size()));
    int rows = 0;
    Quality quality = Quality.EXACT;

    for (RankedCounts ranking : rankings) {
      quality = quality.or(ranking.quality());
      if (ranking.size() > 0) {
        heap.add(new Cursor(ranking));
        rows += ranking.size();
      }
    }
    RankedCounts.Builder merged = new RankedCounts.Builder(Math.min(k, rows));
    while (merged.size() < k) {
      Cursor cursor = heap.poll();
      if (cursor == null) {
        break;
      }
      merged.add(cursor.ranking, cursor.index);
      if (++cursor.index < cursor.ranking.size()) {
        heap.add(cursor);
      }
    }
    return merged.build().with(quality);
  }

  /** Points to the next unmerged row of a ranking. */
  private static final class Cursor implements Comparable<Cursor> {

    final RankedCounts ranking;
    int index;

    Cursor(RankedCounts ranking) {
      this.ranking = ranking;
    }

    @Override
    public int compareTo(Cursor other) {
      return ranking.compare(index, other.ranking, other.index);
    }
  }
}
