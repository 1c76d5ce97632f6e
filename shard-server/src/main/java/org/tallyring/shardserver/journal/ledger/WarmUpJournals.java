package org.tallyring.shardserver.journal.ledger;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.tallyring.proto.internal.v1.JournalSegment;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.internal.v1.SnapshotReference;
import org.tallyring.shardserver.journal.JournalFollower;
import org.tallyring.shardserver.journal.JournalReplay;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.journal.RangeJournals;
import org.tallyring.shardserver.journal.StoredJournal;
import org.tallyring.shardserver.journal.record.JournalLayout;

/**
 * Journals of ranges that nobody else knows of, on the cluster's bookies. Closing deletes their
 * ledgers; those of a process that ends before are left over, a few kilobytes.
 */
final class WarmUpJournals implements RangeJournals {

  /** What log lines about ledgers that cannot be deleted say. */
  private static final int RANGE = -1;

  private final RangeJournals journals;
  private final WarmUpRecords records;
  private final Ledgers ledgers;

  /**
   * No journals yet.
   *
   * @param journals keep their records in {@code records}; are not closed, as others use their
   *     client
   */
  WarmUpJournals(RangeJournals journals, WarmUpRecords records, Ledgers ledgers) {
    this.journals = journals;
    this.records = records;
    this.ledgers = ledgers;
  }

  @Override
  public CompletableFuture<RangeJournal> open(
      int rangeId, String owner, JournalReplay replay, Executor executor) {
    return journals.open(rangeId, owner, replay, executor);
  }

  @Override
  public CompletableFuture<StoredJournal> stored(int rangeId) {
    return journals.stored(rangeId);
  }

  @Override
  public JournalFollower follow(
      int rangeId, String owner, JournalReplay replay, Executor executor) {
    return journals.follow(rangeId, owner, replay, executor);
  }

  @Override
  public void close() {
    journals.shareLedgers(false);
    for (RangeRecord record : records.all().join()) {
      for (JournalSegment segment : record.getSegmentsList()) {
        LedgerCollector.discard(ledgers, RANGE, segment.getLedgerId());
      }
      for (SnapshotReference snapshot : JournalLayout.snapshots(record)) {
        LedgerCollector.discard(ledgers, RANGE, snapshot.getLedgerId());
      }
      for (long ledgerId : record.getGarbageLedgerIdsList()) {
        LedgerCollector.discard(ledgers, RANGE, ledgerId);
      }
    }
  }
}
