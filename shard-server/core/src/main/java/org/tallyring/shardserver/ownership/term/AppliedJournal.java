package org.tallyring.shardserver.ownership.term;

import java.util.List;
import java.util.Map;
import org.tallyring.proto.internal.v1.JournalSegment;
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
   * @param deletions by namespace uid, a number that increases with each deletion of keys in this
   *     epoch
   */
  public record End(
      Position applied, List<SkippedRows> outcomes, long epoch, Map<Long, Long> deletions) {}

  /** When a segment began; 0 if that is unknown. */
  public long begunMillis(long segment) {
    List<JournalSegment> segments = stored.record().getSegmentsList();
    long index = segments.isEmpty() ? -1 : segment - segments.get(0).getNumber();
    return index < 0 || index >= segments.size() ? 0 : segments.get((int) index).getBegunAtMillis();
  }

  /** The last applied entry. */
  public Position upTo() {
    return CapturedRange.reached(end.applied(), stored);
  }
}
