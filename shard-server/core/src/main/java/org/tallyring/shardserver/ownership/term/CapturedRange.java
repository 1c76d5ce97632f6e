package org.tallyring.shardserver.ownership.term;

import java.util.Set;
import org.tallyring.shardserver.engine.snapshot.CapturedSnapshot;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.StoredJournal;

/**
 * The live state of a range at one journal position.
 *
 * @param epoch the epoch of the ownership term
 * @param applied the last entry applied or replayed in this term; {@link Position#START} if the
 *     state is still that of the newest snapshot
 * @param keys the number of keys
 * @param heapBytes the size of the live state
 * @param maxChunkBytes the maximum size of a snapshot chunk
 * @param state the captured state
 */
public record CapturedRange(
    long epoch,
    Position applied,
    long keys,
    long heapBytes,
    int maxChunkBytes,
    CapturedSnapshot state,
    Set<Long> historyFiles) {

  /** The journal position of a state, resolving {@link Position#START} to the newest snapshot. */
  public static Position reached(Position applied, StoredJournal stored) {
    return applied.equals(Position.START)
        ? stored.snapshots().stream().findFirst().orElse(Position.START)
        : applied;
  }
}
