package org.tallyring.shardserver.journal.ledger;

import com.google.protobuf.InvalidProtocolBufferException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apache.bookkeeper.client.api.ReadHandle;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.internal.v1.SharedEntries;
import org.tallyring.proto.internal.v1.SharedEntry;
import org.tallyring.proto.internal.v1.SharedLedgerUse;
import org.tallyring.shardserver.journal.bookie.AcceptedLoss;
import org.tallyring.shardserver.journal.record.JournalLayout;

/**
 * Reads the entries that previous owners left in shared ledgers. A dead shard's ranges are taken
 * over concurrently, so concurrent takeovers share one read per ledger. Reading fences the ledger,
 * so no later append can be acknowledged. Thread-safe.
 */
final class SharedLedgerReader {

  /** A range's entries, and the fence that precedes their read. */
  record Tail(CompletableFuture<?> fenced, CompletableFuture<List<SharedEntry>> entries) {}

  private record RangeEpoch(int rangeId, long epoch) {}

  private record SharedRead(
      CompletableFuture<ReadHandle> fenced,
      CompletableFuture<Map<RangeEpoch, List<SharedEntry>>> entries,
      int readers) {}

  private final Ledgers ledgers;
  private final Map<Long, SharedRead> readings = new HashMap<>();

  SharedLedgerReader(Ledgers ledgers) {
    this.ledgers = ledgers;
  }

  /**
   * Reads a range's entries, in order, for the shared ledger and epoch in its record. Call {@link
   * #end} after consuming them.
   *
   * @param executor where entries are decoded
   */
  Tail begin(int rangeId, RangeRecord range, Executor executor) {
    if (!JournalLayout.hasSharedTail(range)) {
      return new Tail(
          CompletableFuture.completedFuture(null), CompletableFuture.completedFuture(List.of()));
    }
    SharedLedgerUse use = range.getSharedLedger();
    CompletableFuture<ReadHandle> fenced;
    CompletableFuture<Map<RangeEpoch, List<SharedEntry>>> entries;
    synchronized (this) {
      SharedRead reading = readings.get(use.getLedgerId());
      fenced = reading == null ? ledgers.recover(use.getLedgerId()) : reading.fenced();
      entries = reading == null ? read(fenced, executor) : reading.entries();
      int readers = reading == null ? 0 : reading.readers();
      readings.put(use.getLedgerId(), new SharedRead(fenced, entries, readers + 1));
    }
    return new Tail(
        fenced,
        entries.thenApply(
            all -> all.getOrDefault(new RangeEpoch(rangeId, use.getEpoch()), List.of())));
  }

  /** Releases the reference acquired by {@link #begin}. */
  synchronized void end(RangeRecord range) {
    if (JournalLayout.hasSharedTail(range)) {
      readings.computeIfPresent(
          range.getSharedLedger().getLedgerId(),
          (ledger, reading) ->
              reading.readers() == 1
                  ? null
                  : new SharedRead(reading.fenced(), reading.entries(), reading.readers() - 1));
    }
  }

  private CompletableFuture<Map<RangeEpoch, List<SharedEntry>>> read(
      CompletableFuture<ReadHandle> fenced, Executor executor) {
    Map<RangeEpoch, List<SharedEntry>> entries = new HashMap<>();
    return fenced
        .thenCompose(ledger ->
            neededEntries(ledger)
                .thenCompose(needed ->
                    ChunkedReader.read(
                        List.of(needed),
                        executor,
                        (position, entry) -> groupByRange(entry, entries)))
                .whenComplete((read, failure) -> ledger.closeAsync()))
        .thenApply(read -> entries);
  }

  /** The entries from the checkpoint that the last one names. */
  private static CompletableFuture<ChunkedReader.Stretch> neededEntries(ReadHandle ledger) {
    long last = ledger.getLastAddConfirmed();
    if (last < 0 && AcceptedLoss.isMarked(ledger.getLedgerMetadata())) {
      return CompletableFuture.completedFuture(new ChunkedReader.Stretch(0, ledger, 0, last));
    }
    if (last < 0) {
      return CompletableFuture.failedFuture(
          new IllegalStateException(
              "Shared ledger %d has no entries, but a range record refers to one"
                  .formatted(ledger.getId())));
    }
    return ledger
        .readAsync(last, last)
        .thenApply(read -> {
          try (read) {
            long first = parse(read.getEntry(last).getEntryBytes()).getFirstNeededEntry();
            return new ChunkedReader.Stretch(0, ledger, first, last);
          }
        });
  }

  private static void groupByRange(byte[] entry, Map<RangeEpoch, List<SharedEntry>> entries) {
    for (SharedEntry each : parse(entry).getEntriesList()) {
      entries
          .computeIfAbsent(
              new RangeEpoch(each.getRangeId(), each.getEpoch()), none -> new ArrayList<>())
          .add(each);
    }
  }

  private static SharedEntries parse(byte[] entry) {
    try {
      return SharedEntries.parseFrom(entry);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("A shared ledger has a malformed entry", e);
    }
  }
}
