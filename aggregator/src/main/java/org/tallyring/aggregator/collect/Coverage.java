package org.tallyring.aggregator.collect;

/**
 * How much of the cluster the collected rankings cover.
 *
 * @param rangesTotal the number of ranges; 0 while the topology is unknown
 * @param rangesIncluded ranges with a recent publication
 * @param asOfMillis the time of the oldest of these publications, in epoch milliseconds; {@link
 *     Long#MAX_VALUE} if there are none
 */
public record Coverage(int rangesTotal, int rangesIncluded, long asOfMillis) {

  /** Whether no range has a usable publication. */
  public boolean isEmpty() {
    return rangesIncluded == 0;
  }

  /** Whether the topology is known and every range is included. */
  public boolean isComplete() {
    return rangesTotal > 0 && rangesIncluded == rangesTotal;
  }
}
