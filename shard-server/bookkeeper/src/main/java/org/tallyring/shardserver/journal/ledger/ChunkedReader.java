package org.tallyring.shardserver.journal.ledger;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.bookkeeper.client.api.LedgerEntries;
import org.apache.bookkeeper.client.api.LedgerEntry;
import org.apache.bookkeeper.client.api.ReadHandle;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.journal.Position;

/**
 * Reads ledger entries in order, prefetching one chunk while the consumer processes another.
 * BookKeeper sends one request per entry, so the chunk size bounds both in-flight requests and
 * memory: two chunks, and a second copy of each one whose read stalls.
 */
final class ChunkedReader {

  /**
   * A contiguous run of entries in one ledger.
   *
   * @param segment the segment number to report in their positions
   * @param last inclusive; less than {@code first} if the run is empty
   */
  record Stretch(long segment, ReadHandle ledger, long first, long last) {}

  interface EntryConsumer {
    /** Consumes the next entry. An exception aborts the read. */
    void accept(Position position, byte[] entry);
  }

  /** Caps the number of requests when entries are small. */
  private static final long MAX_ENTRIES_PER_CHUNK = 1_024;

  /** The approximate size of one read of a replay. */
  static final int CHUNK_BYTES = 4 << 20;

  /** Far longer than a read from a sound bookie, and less than half of BookKeeper's timeout. */
  private static final Duration HEDGE_DELAY = Duration.ofSeconds(2);

  private final List<Stretch> chunks;
  private final Executor executor;
  private final EntryConsumer consumer;
  private final CompletableFuture<Void> done = new CompletableFuture<>();

  private ChunkedReader(List<Stretch> chunks, Executor executor, EntryConsumer consumer) {
    this.chunks = chunks;
    this.executor = executor;
    this.consumer = consumer;
  }

  /**
   * Reads the stretches in order.
   *
   * @param executor where the consumer is called, one entry at a time
   */
  static CompletableFuture<Void> read(
      List<Stretch> stretches, Executor executor, EntryConsumer consumer) {
    List<Stretch> chunks = new ArrayList<>();
    for (Stretch stretch : stretches) {
      long step = entriesPerChunk(stretch.ledger(), CHUNK_BYTES);
      for (long first = stretch.first(); first <= stretch.last(); first += step) {
        long last = Math.min(first + step - 1, stretch.last());
        chunks.add(new Stretch(stretch.segment(), stretch.ledger(), first, last));
      }
    }
    ChunkedReader reader = new ChunkedReader(chunks, executor, consumer);
    if (chunks.isEmpty()) {
      reader.done.complete(null);
    } else {
      reader.consume(0, reader.request(0));
    }
    return reader.done;
  }

  /** Estimates the number of entries per chunk from the ledger's average entry size. */
  static long entriesPerChunk(ReadHandle ledger, int chunkBytes) {
    long entries = ledger.getLastAddConfirmed() + 1;
    long average = Math.max(1, ledger.getLength() / Math.max(1, entries));
    return Math.max(1, Math.min(MAX_ENTRIES_PER_CHUNK, chunkBytes / average));
  }

  /**
   * Reads a chunk, and repeats the read once if it stalls. BookKeeper tries another replica early
   * only while a bookie has returned no entry of the read. So one that returns the small entries
   * but not the large ones would cost the whole timeout. The second read prefers the other
   * replicas.
   */
  private CompletableFuture<LedgerEntries> request(int chunk) {
    Stretch stretch = chunks.get(chunk);
    CompletableFuture<LedgerEntries> result = new CompletableFuture<>();
    Supplier<CompletableFuture<Void>> read =
        () ->
            stretch
                .ledger()
                .readAsync(stretch.first(), stretch.last())
                .thenAccept(entries -> {
                  if (!result.complete(entries)) {
                    entries.close();
                  }
                });
    var _ =
        read.get()
            .exceptionally(failure -> {
              result.completeExceptionally(failure);
              return null;
            })
            .thenApply(ended -> false)
            .completeOnTimeout(true, HEDGE_DELAY.toMillis(), TimeUnit.MILLISECONDS)
            .thenCompose(stalls -> stalls ? read.get() : completedFuture(null));
    return result;
  }

  private void consume(int chunk, CompletableFuture<LedgerEntries> requested) {
    requested
        .thenAcceptAsync(
            entries -> {
              boolean more = chunk + 1 < chunks.size();
              @Nullable CompletableFuture<LedgerEntries> next = more ? request(chunk + 1) : null;
              try (entries) {
                for (LedgerEntry entry : entries) {
                  consumer.accept(
                      new Position(chunks.get(chunk).segment(), entry.getEntryId()),
                      entry.getEntryBytes());
                }
              } catch (RuntimeException | Error e) {
                if (next != null) {
                  next.thenAccept(LedgerEntries::close);
                }
                throw e;
              }
              if (next == null) {
                done.complete(null);
              } else {
                consume(chunk + 1, next);
              }
            },
            executor)
        .whenComplete((consumed, failure) -> {
          if (failure != null) {
            done.completeExceptionally(failure);
          }
        });
  }
}
