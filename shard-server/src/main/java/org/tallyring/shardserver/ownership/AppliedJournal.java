package org.tallyring.shardserver.ownership;

import java.util.List;
import org.tallyring.proto.internal.v1.SkippedRows;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.StoredJournal;

/**
 * A range's journal up to the last entry that its owner has applied.
 *
 * @param stored the journal; the reader must close it
 */
public record AppliedJournal(StoredJournal stored, End end) {

  /**
   * The owner's state after its last applied entry.
   *
   * @param applied see {@link CapturedRange}
   * @param outcomes those that no entry up to there carries
   * @param deletions increases with each deletion of keys in this epoch
   */
  public record End(Position applied, List<SkippedRows> outcomes, long epoch, long deletions) {}

  /** The last applied entry. */
  public Position upTo() {
    return CapturedRange.reached(end.applied(), stored);
  }
}
