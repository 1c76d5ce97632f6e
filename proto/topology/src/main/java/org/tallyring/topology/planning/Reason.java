package org.tallyring.topology.planning;

/** Why a range moves. */
public enum Reason {
  /** The range had no owner. */
  UNASSIGNED("it had no owner", "get an owner"),
  /** The owner is not among the live shards. */
  OWNER_DEAD("its owner is not alive", "fail over from a dead shard"),
  /** The owner is alive and is being drained. */
  OWNER_DRAINING("its owner is being drained", "leave a draining shard"),
  /** The owner has more than its share, or the new owner less. */
  REBALANCE("to even out the load", "move to even out the load"),
  /** The owner has more load than others, or exchanges a light range for a heavy one. */
  HEAVY("to move heavy ranges apart", "move to separate heavy ranges");

  private final String because;
  private final String effect;

  Reason(String because, String effect) {
    this.because = because;
    this.effect = effect;
  }

  /** Returns whether the range still has a live owner, so that its move can be deferred. */
  public boolean canWait() {
    return this != UNASSIGNED && this != OWNER_DEAD;
  }

  /** Returns what the moved ranges do, as the predicate of a sentence. */
  public String effect() {
    return effect;
  }

  /** Returns the reason as a phrase for messages. */
  public String because() {
    return because;
  }
}
