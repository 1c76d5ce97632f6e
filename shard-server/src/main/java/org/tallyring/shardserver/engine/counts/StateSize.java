package org.tallyring.shardserver.engine.counts;

/**
 * What a range's state takes in memory, about.
 *
 * @param bytes keys, counts, event ids and sessions
 * @param renewedBytes the part that is needed once more as time goes on: the counts of the newest
 *     minute, hour, day and month, whose successors are filled by keys that are here already
 */
public record StateSize(long bytes, long renewedBytes) {

  /** Nothing. */
  public static final StateSize NONE = new StateSize(0, 0);

  /** Both together. */
  public StateSize plus(StateSize other) {
    return new StateSize(bytes + other.bytes, renewedBytes + other.renewedBytes);
  }
}
