package org.tallyring.shardserver.journal.ledger;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.bookkeeper.client.api.LedgerEntries;
import org.apache.bookkeeper.client.api.ReadHandle;
import org.apache.bookkeeper.client.api.WriteHandle;

/** Writes a ledger from a thread that may block, with a bounded number of bytes in flight. */
final class BlockingLedger {

  /** BookKeeper's client can lose a response when a bookie fails, so no wait is unbounded. */
  private static final long TIMEOUT_SECONDS = 30;

  /** Bounded because increments share the bookies' queues. */
  private static final int BYTES_IN_FLIGHT = 2 << 20;

  private record Append(CompletableFuture<Long> done, int bytes) {}

  private final WriteHandle ledger;
  private final Deque<Append> inFlight = new ArrayDeque<>();
  private int bytesInFlight;

  BlockingLedger(WriteHandle ledger) {
    this.ledger = ledger;
  }

  /**
   * Waits for a result.
   *
   * @throws CompletionException on failure, timeout or interruption
   */
  static <T> T await(CompletableFuture<T> future) {
    try {
      return future.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CompletionException(e);
    } catch (ExecutionException e) {
      throw new CompletionException(e.getCause());
    } catch (TimeoutException e) {
      throw new CompletionException(e);
    }
  }

  /** Reads entries of a closed ledger, both ends included. */
  static List<byte[]> read(ReadHandle from, long first, long last) {
    List<byte[]> bytes = new ArrayList<>();
    try (LedgerEntries entries = await(from.readAsync(first, last))) {
      entries.forEach(entry -> bytes.add(entry.getEntryBytes()));
    }
    return bytes;
  }

  long id() {
    return ledger.getId();
  }

  /** Appends an entry, which the caller must not change afterwards. */
  void append(byte[] entry) {
    inFlight.add(new Append(ledger.appendAsync(entry), entry.length));
    bytesInFlight += entry.length;
    while (bytesInFlight > BYTES_IN_FLIGHT) {
      awaitOldest();
    }
  }

  /** Waits until all entries are durable, and closes the ledger. */
  void close() {
    while (!inFlight.isEmpty()) {
      awaitOldest();
    }
    await(ledger.closeAsync());
  }

  private void awaitOldest() {
    Append oldest = inFlight.remove();
    await(oldest.done);
    bytesInFlight -= oldest.bytes;
  }
}
