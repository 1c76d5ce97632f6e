package org.tallyring.aggregator.merge;

import java.util.OptionalLong;

/**
 * The ranking merged from all contributing ranges.
 *
 * @param ranking the top keys, excluding those below the floor
 * @param revision the sum of the ranges' revisions
 * @param rangesIncluded the number of distinct contributing ranges
 * @param floor the highest count below which any range omitted keys; {@link RangePart#NO_FLOOR} if
 *     none did
 * @param total the sum of the counts of all keys; empty if any range has no total, or if the sum
 *     overflows 64 bits
 */
public record MergedTopK(
    RankedCounts ranking, long revision, int rangesIncluded, long floor, OptionalLong total) {

  /** Whether the ranking has the top {@code k} keys, or all keys if there are fewer. */
  public boolean holds(int k) {
    return ranking.size() >= k || floor == RangePart.NO_FLOOR;
  }
}
