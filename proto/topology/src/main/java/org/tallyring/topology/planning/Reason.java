package org.tallyring.topology.planning;

/** Why a range moves. */
public enum Reason {
  /** The range had no owner. */
  UNASSIGNED("it had no owner"),
  /** The owner is not among the live shards. */
  OWNER_DEAD("its owner is not alive"),
  /** The owner is alive and is being drained. */
  OWNER_DRAINING("its owner is being drained"),
  /** The owner has more than its share, or the new owner less. */
  REBALANCE("to even out the load"),
  /** The owner has more load than others, or exchanges a light range for a heavy one. */
  HEAVY("to move heavy ranges apart");

  private final String because;

  Reason(String because) {
    this.because = because;
  }

  /** Returns whether the range still has a live owner, so that its move can be deferred. */
  public boolean canWait() {
    return this != UNASSIGNED && this != OWNER_DEAD;
  }

  /** Returns the reason as a phrase for messages. */
  public String because() {
    return because;
  }
}
