package org.tallyring.shardserver.journal;

/**
 * The replication status of a journal.
 *
 * @param replicas the number of replicas of each new entry
 */
public record JournalHealth(State state, int replicas) {

  public enum State {
    /** Fully replicated for the size of the cluster. */
    OK,
    /** Under-replicated because bookies are missing, but with at least two replicas. */
    DEGRADED,
    /** Not writable any more by this owner. */
    LOST
  }
}
