package org.tallyring.shardserver.journal.ledger;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.bookkeeper.client.api.WriteHandle;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.SegmentHeader;

/**
 * A ledger with a durable segment header that is not yet published in the range record.
 *
 * @param epoch the owner's epoch, as written in the header
 * @param next the index of the next entry
 */
record PreparedSegment(WriteHandle ledger, Quorum quorum, long epoch, long next) {

  Segment segment(long number) {
    return new Segment(number, ledger, quorum, next);
  }

  /** Appends each group of parts as one joined entry, and returns the advanced segment. */
  CompletableFuture<PreparedSegment> with(List<List<byte[]>> entries) {
    List<CompletableFuture<?>> written = new ArrayList<>();
    entries.forEach(parts -> written.add(ledger.appendAsync(JoinedEntry.of(parts))));
    return CompletableFuture.allOf(written.toArray(CompletableFuture[]::new))
        .thenApply(all -> new PreparedSegment(ledger, quorum, epoch, next + entries.size()));
  }

  /** Creates a segment with as many replicas as the bookies allow. */
  static CompletableFuture<PreparedSegment> prepare(
      Ledgers ledgers, AvailableBookies bookies, int rangeId, String owner, long epoch) {
    return bookies
        .quorum()
        .map(quorum -> prepare(ledgers, quorum, rangeId, owner, epoch))
        .orElseGet(() ->
            CompletableFuture.failedFuture(
                new IllegalStateException(
                    "Range %d: cannot create a segment: %s, but %d are required. "
                            .formatted(rangeId, bookies.describe(), bookies.required())
                        + "Start more bookies. A single replica is allowed only in"
                        + " standalone mode with one registered bookie")));
  }

  private static CompletableFuture<PreparedSegment> prepare(
      Ledgers ledgers, Quorum quorum, int rangeId, String owner, long epoch) {
    byte[] header =
        JournalEntry.newBuilder()
            .setHeader(
                SegmentHeader.newBuilder().setRangeId(rangeId).setEpoch(epoch).setOwner(owner))
            .build()
            .toByteArray();
    return ledgers
        .create(Ledgers.Kind.JOURNAL, rangeId, epoch, quorum)
        .thenCompose(ledger ->
            ledger
                .appendAsync(header)
                .handle((entry, failure) -> {
                  if (failure != null) {
                    LedgerCollector.discard(ledgers, rangeId, ledger.getId());
                    throw new CompletionException(failure);
                  }
                  return new PreparedSegment(ledger, quorum, epoch, 1);
                }));
  }
}
