package org.tallyring.aggregator.merge;

import java.util.OptionalLong;

/**
 * One range's contribution to a ranking.
 *
 * @param epoch the epoch of the owner that responded
 * @param revision how many batches corrected the window in this range after it was final
 * @param ranking the range's top keys; empty if it counted nothing in the window
 * @param floor the count below which keys were omitted; {@link #NO_FLOOR} if no floor was applied
 * @param total the sum of the counts of all keys, ranked or not; empty if unavailable
 */
public record RangePart(
    int rangeId, long epoch, long revision, RankedCounts ranking, long floor, OptionalLong total) {

  /** Indicates that no floor was applied. */
  public static final long NO_FLOOR = Long.MIN_VALUE;
}
