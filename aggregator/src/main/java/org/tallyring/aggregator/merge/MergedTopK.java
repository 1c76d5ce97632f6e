package org.tallyring.aggregator.merge;

import java.util.OptionalLong;

/**
 * One ranking over all ranges that contributed.
 *
 * @param ranking the best keys; those below the floor are not among them
 * @param revision the sum of the ranges' revisions
 * @param rangesIncluded how many different ranges contributed
 * @param floor the highest count below which some range left out keys; {@link RangePart#NO_FLOOR}
 *     if none did
 * @param total the sum of the counts of all keys; empty if some range has none, or if it does not
 *     fit in 64 bits
 */
public record MergedTopK(
    Ranking ranking, long revision, int rangesIncluded, long floor, OptionalLong total) {

  /** Whether it holds the best {@code k}: they are there, or there are no others. */
  public boolean holds(int k) {
    return ranking.size() >= k || floor == RangePart.NO_FLOOR;
  }
}
