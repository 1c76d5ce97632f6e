package org.tallyring.aggregator.merge;

import java.util.OptionalLong;

/**
 * What one range contributes to an answer.
 *
 * @param rangeId the range
 * @param epoch the epoch of the owner that answered
 * @param revision how many batches corrected the window in this range after it was final
 * @param ranking the best of this range; empty if it counted nothing in the window
 * @param floor the count below which keys were left out; {@link #NO_FLOOR} if these are the best of
 *     all
 * @param total the sum of the counts of all keys, ranked or not; empty if there is none
 */
public record RangePart(
    int rangeId, long epoch, long revision, Ranking ranking, long floor, OptionalLong total) {

  /** In place of a floor: nothing was left out. */
  public static final long NO_FLOOR = Long.MIN_VALUE;
}
