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
import org.tallyring.shardserver.journal.record.JournalLayout;

/**
 * Reads what owners left in shared ledgers. Those of a shard that died are taken by a few others at
 * the same time, so each ledger is read once for all ranges that are under way. Reading ends the
 * ledger for whoever still writes it: nothing can be acknowledged there afterwards. Thread-safe.
 */
final class SharedLedgerReader {

  private record Whose(int rangeId, long epoch) {}

  private record Reading(CompletableFuture<Map<Whose, List<SharedEntry>>> entries, int readers) {}

  private final Ledgers ledgers;
  private final int chunkBytes;
  private final Map<Long, Reading> readings = new HashMap<>();

  SharedLedgerReader(Ledgers ledgers, int chunkBytes) {
    this.ledgers = ledgers;
    this.chunkBytes = chunkBytes;
  }

  /**
   * Reads the entries of the epoch that a range's record names with a shared ledger, in order; to
   * be followed by {@link #end} when they have been taken.
   *
   * @param executor where entries are decoded
   */
  CompletableFuture<List<SharedEntry>> begin(int rangeId, RangeRecord range, Executor executor) {
    if (!JournalLayout.hasSharedTail(range)) {
      return CompletableFuture.completedFuture(List.of());
    }
    SharedLedgerUse use = range.getSharedLedger();
    CompletableFuture<Map<Whose, List<SharedEntry>>> entries;
    synchronized (this) {
      Reading reading = readings.get(use.getLedgerId());
      entries = reading == null ? read(use.getLedgerId(), executor) : reading.entries();
      int readers = reading == null ? 0 : reading.readers();
      readings.put(use.getLedgerId(), new Reading(entries, readers + 1));
    }
    return entries.thenApply(
        all -> all.getOrDefault(new Whose(rangeId, use.getEpoch()), List.of()));
  }

  /** Lets go of what {@link #begin} began. */
  synchronized void end(RangeRecord range) {
    if (JournalLayout.hasSharedTail(range)) {
      readings.computeIfPresent(
          range.getSharedLedger().getLedgerId(),
          (ledger, reading) ->
              reading.readers() == 1
                  ? null
                  : new Reading(reading.entries(), reading.readers() - 1));
    }
  }

  private CompletableFuture<Map<Whose, List<SharedEntry>>> read(long ledgerId, Executor executor) {
    Map<Whose, List<SharedEntry>> entries = new HashMap<>();
    return ledgers
        .recover(ledgerId)
        .thenCompose(
            ledger ->
                ChunkedReader.read(
                        List.of(whole(ledger)),
                        chunkBytes,
                        executor,
                        (position, entry) -> sort(entry, entries))
                    .whenComplete((read, failure) -> ledger.closeAsync()))
        .thenApply(read -> entries);
  }

  private static ChunkedReader.Stretch whole(ReadHandle ledger) {
    if (ledger.getLastAddConfirmed() < 0) {
      throw new IllegalStateException(
          "Shared ledger %d has no entries, but a range record refers to one"
              .formatted(ledger.getId()));
    }
    return new ChunkedReader.Stretch(0, ledger, 0, ledger.getLastAddConfirmed());
  }

  private static void sort(byte[] entry, Map<Whose, List<SharedEntry>> entries) {
    try {
      for (SharedEntry each : SharedEntries.parseFrom(entry).getEntriesList()) {
        entries
            .computeIfAbsent(
                new Whose(each.getRangeId(), each.getEpoch()), none -> new ArrayList<>())
            .add(each);
      }
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("A shared ledger has a malformed entry", e);
    }
  }
}
