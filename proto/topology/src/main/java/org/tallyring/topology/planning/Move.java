package org.tallyring.topology.planning;

/**
 * A change of one range's owner.
 *
 * @param rangeId the range
 * @param from the previously assigned shard; empty for none
 * @param to the newly assigned shard; empty for none
 * @param reason why the range moves
 */
public record Move(int rangeId, String from, String to, Reason reason) {

  /** Describes the move in one sentence, for logs and plan previews. */
  public String sentence() {
    return "range "
        + rangeId
        + (from.isEmpty() ? "" : " from " + from)
        + (to.isEmpty() ? " to no shard" : " to " + to)
        + ": "
        + reason.because();
  }
}
