package org.tallyring.shardserver.ownership.term;

/**
 * The state of a range when its owner closed the journal. The next owner's replay must match it.
 *
 * @param epoch the owner's epoch
 * @param increments the total number of increments applied
 * @param stoppedMillis how long the range had been rejecting writes by then
 */
public record HandOffResult(long epoch, long increments, long stoppedMillis) {

  /**
   * Checks that the replay matches the previous owner, so that wrong counts are not served. The
   * journal is authoritative; this detects bugs in its writer or reader.
   *
   * @param nextEpoch the epoch of the replaying term; the check is skipped if another term
   *     intervened
   * @param replayed the number of increments after the replay
   * @throws IllegalStateException if the numbers differ
   */
  void requireFound(int rangeId, long nextEpoch, long replayed) {
    if (epoch + 1 == nextEpoch && increments != replayed) {
      throw new IllegalStateException(
          "range %d: %d increments were replayed, but %d were handed off"
              .formatted(rangeId, replayed, increments));
    }
  }
}
