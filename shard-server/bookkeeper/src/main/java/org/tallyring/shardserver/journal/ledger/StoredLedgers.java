package org.tallyring.shardserver.journal.ledger;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.bookkeeper.client.api.LedgerEntries;
import org.apache.bookkeeper.client.api.LedgerEntry;
import org.apache.bookkeeper.client.api.ReadHandle;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.JournalSegment;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.internal.v1.SnapshotReference;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.StoredEntry;
import org.tallyring.shardserver.journal.StoredJournal;
import org.tallyring.shardserver.journal.record.JournalLayout;

/**
 * Reads a journal's ledgers without recovery.
 *
 * <p>The last add confirmed (LAC) of an open ledger lags, so the caller supplies the last
 * acknowledged position, and entries up to it are read unconfirmed.
 */
final class StoredLedgers implements StoredJournal {

  private final Ledgers ledgers;
  private final int rangeId;
  private final RangeRecord range;
  private @Nullable CompletableFuture<ReadHandle> opened;
  private long openedSegment;

  StoredLedgers(Ledgers ledgers, int rangeId, RangeRecord range) {
    this.ledgers = ledgers;
    this.rangeId = rangeId;
    this.range = range;
  }

  @Override
  public RangeRecord record() {
    return range;
  }

  @Override
  public Position beginning() {
    return JournalLayout.beginning(range);
  }

  @Override
  public List<Position> snapshots() {
    return references().map(JournalLayout::position).toList();
  }

  private Stream<SnapshotReference> references() {
    return JournalLayout.snapshots(range).stream();
  }

  @Override
  public CompletableFuture<List<byte[]>> snapshot(Position position) {
    SnapshotReference reference =
        references()
            .filter(each -> JournalLayout.position(each).equals(position))
            .findFirst()
            .orElseThrow();
    return ledgers
        .read(reference.getLedgerId())
        .thenCompose(ledger ->
            SnapshotLedger.read(ledger, reference, Runnable::run)
                .whenComplete((read, failure) -> ledger.closeAsync()));
  }

  @Override
  public CompletableFuture<List<StoredEntry>> after(Position position, Position upTo) {
    if (position.compareTo(upTo) >= 0) {
      return CompletableFuture.completedFuture(List.of());
    }
    long first = range.getSegmentsCount() == 0 ? 0 : range.getSegments(0).getNumber();
    if (position.segmentToRead() < first) {
      return failed("segment %d is no longer retained".formatted(position.segmentToRead()));
    }
    for (JournalSegment segment : range.getSegmentsList()) {
      if (segment.getNumber() >= position.segment()) {
        return open(segment)
            .thenCompose(ledger -> read(segment.getNumber(), ledger, position, upTo));
      }
    }
    return failed("segment %d is not listed in the range record".formatted(position.segment()));
  }

  private CompletableFuture<List<StoredEntry>> read(
      long segment, ReadHandle ledger, Position position, Position upTo) {
    if (segment < upTo.segment() && !ledger.isClosed()) {
      close();
      return failed("segment %d is not closed yet".formatted(segment));
    }
    // Reread the entry at this position: it may be a joined entry with further parts.
    long first = segment == position.segment() ? Math.max(0, position.entry()) : 0;
    long last = segment == upTo.segment() ? upTo.entry() : ledger.getLastAddConfirmed();
    if (first > last) {
      return after(next(segment), upTo);
    }
    long end =
        Math.min(last, first + ChunkedReader.entriesPerChunk(ledger, ChunkedReader.CHUNK_BYTES));
    return ledger
        .readUnconfirmedAsync(first, end)
        .thenCompose(entries -> {
          List<StoredEntry> selected = selected(segment, entries, position, upTo);
          return selected.isEmpty()
              ? after(end < last ? Position.afterEntry(segment, end) : next(segment), upTo)
              : CompletableFuture.completedFuture(selected);
        });
  }

  private static Position next(long segment) {
    return new Position(segment + 1, -1);
  }

  private static List<StoredEntry> selected(
      long segment, LedgerEntries entries, Position position, Position upTo) {
    List<StoredEntry> selected = new ArrayList<>();
    try (entries) {
      for (LedgerEntry entry : entries) {
        int part = 0;
        for (byte[] bytes : JoinedEntry.parts(entry.getEntryBytes())) {
          Position partPosition = new Position(segment, entry.getEntryId(), part++);
          if (partPosition.compareTo(position) > 0 && partPosition.compareTo(upTo) <= 0) {
            selected.add(new StoredEntry(partPosition, bytes));
          }
        }
      }
    }
    return selected;
  }

  private synchronized CompletableFuture<ReadHandle> open(JournalSegment segment) {
    CompletableFuture<ReadHandle> ledger = opened;
    if (ledger == null
        || ledger.isCompletedExceptionally()
        || openedSegment != segment.getNumber()) {
      close();
      ledger = ledgers.read(segment.getLedgerId());
      opened = ledger;
      openedSegment = segment.getNumber();
    }
    return ledger;
  }

  private <T> CompletableFuture<T> failed(String what) {
    return CompletableFuture.failedFuture(
        new IllegalStateException(
            "Range %d: cannot read the journal: %s".formatted(rangeId, what)));
  }

  @Override
  public synchronized void close() {
    if (opened != null) {
      opened.thenAccept(ReadHandle::closeAsync);
      opened = null;
    }
  }
}
