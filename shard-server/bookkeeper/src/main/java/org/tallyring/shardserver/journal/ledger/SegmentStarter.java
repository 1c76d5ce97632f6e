package org.tallyring.shardserver.journal.ledger;

import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.shardserver.journal.record.JournalLayout;
import org.tallyring.shardserver.journal.record.OwnedRecord;

/**
 * Starts an owner's segments in two steps: creates a ledger with a header, then publishes it in the
 * range record as the last segment.
 *
 * <p>The header is acknowledged first, because an empty ledger is hard to recover while a bookie is
 * down, and because an empty published segment then proves corruption.
 */
final class SegmentStarter {

  private final Ledgers ledgers;
  private final AvailableBookies bookies;
  private final int rangeId;
  private final OwnedRecord record;
  private final LedgerCollector garbage;
  private final InstantSource clock;

  SegmentStarter(
      Ledgers ledgers,
      AvailableBookies bookies,
      int rangeId,
      OwnedRecord record,
      LedgerCollector garbage,
      InstantSource clock) {
    this.ledgers = ledgers;
    this.bookies = bookies;
    this.rangeId = rangeId;
    this.record = record;
    this.garbage = garbage;
    this.clock = clock;
  }

  /** Creates an unpublished ledger for the next segment. */
  CompletableFuture<PreparedSegment> prepare() {
    return PreparedSegment.prepare(
        ledgers, bookies, rangeId, record.value().getOwner(), record.epoch());
  }

  /**
   * Publishes a prepared ledger as the journal's last segment.
   *
   * @param before a change applied to the record first, in the same atomic update
   */
  CompletableFuture<Segment> publish(PreparedSegment prepared, UnaryOperator<RangeRecord> before) {
    long ledgerId = prepared.ledger().getId();
    long now = clock.millis();
    return record
        .change(range -> JournalLayout.withSegment(before.apply(range), ledgerId, now))
        .whenComplete((range, failure) -> {
          if (failure != null) {
            garbage.discardIfUnnamed(ledgerId, failure);
          }
        })
        .thenApply(range -> prepared.segment(JournalLayout.segmentNumber(range, ledgerId)));
  }
}
