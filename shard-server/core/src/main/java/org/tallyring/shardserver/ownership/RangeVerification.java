package org.tallyring.shardserver.ownership;

import java.util.List;
import java.util.Optional;
import org.tallyring.shardserver.engine.snapshot.StateDifference;
import org.tallyring.shardserver.journal.Position;

/**
 * The result of comparing a range's live state and snapshots with a replay of its journal.
 *
 * @param rangeId the range
 * @param epoch the epoch of the term whose live state was compared
 * @param from the snapshot that the replay started after; {@link Position#START} for the whole
 *     journal
 * @param upTo the last entry in the live state
 * @param entries the number of entries replayed
 * @param keys the number of keys in the live state
 * @param snapshots the number of stored snapshots compared
 * @param mismatchCount the total number of differences
 * @param mismatches the first of them
 */
public record RangeVerification(
    int rangeId,
    long epoch,
    Position from,
    Position upTo,
    long entries,
    long keys,
    int snapshots,
    long mismatchCount,
    List<Mismatch> mismatches) {

  /** The maximum number of mismatches listed. */
  static final int MAX_LISTED_MISMATCHES = 20;

  /**
   * A difference between a state and the replay.
   *
   * @param snapshot the position of the stored snapshot; empty for the live state
   * @param difference the difference
   */
  public record Mismatch(Optional<Position> snapshot, StateDifference difference) {}
}
