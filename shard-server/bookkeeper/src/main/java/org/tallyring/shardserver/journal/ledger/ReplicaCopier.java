package org.tallyring.shardserver.journal.ledger;

import com.google.common.util.concurrent.RateLimiter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.apache.bookkeeper.client.ReroutedBookKeeper;
import org.apache.bookkeeper.client.api.LedgerEntries;
import org.apache.bookkeeper.client.api.LedgerEntry;
import org.apache.bookkeeper.client.api.LedgerMetadata;
import org.apache.bookkeeper.client.api.ReadHandle;
import org.apache.bookkeeper.meta.LedgerUnderreplicationManager;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.replication.ReplicationException;
import org.apache.bookkeeper.versioning.Versioned;
import org.tallyring.shardserver.journal.transport.DiskQueries;

/**
 * Adds replicas to closed ledgers in place. Blocks; not thread-safe.
 *
 * <p>An entry does not depend on its ledger's quorum, and every bookie of an ensemble holds all of
 * its entries. So the copier writes the entries to the new bookies under the same ledger id, as
 * BookKeeper's auto-recovery does, and then lists those bookies in the metadata by compare-and-set.
 * No range record or snapshot changes. After an interruption, the metadata is as before.
 *
 * <p>It holds auto-recovery's lock on the ledger meanwhile. Otherwise the new bookie could collect
 * the entries as a surplus replica.
 */
final class ReplicaCopier implements AutoCloseable {

  private static final int CHUNK_BYTES = 1 << 20;

  private final ReroutedBookKeeper client;
  private final Ledgers ledgers;
  private final ReplicaPlan plan;
  private final RateLimiter bytesPerSecond;
  private final BooleanSupplier proceed;
  private final LedgerUnderreplicationManager locks;

  /**
   * Creates a copier.
   *
   * @param proceed polled between chunks; false abandons the ledger
   */
  ReplicaCopier(
      ReroutedBookKeeper client,
      Ledgers ledgers,
      ReplicaPlan plan,
      long bytesPerSecond,
      BooleanSupplier proceed)
      throws ReplicationException, InterruptedException {
    this.client = client;
    this.ledgers = ledgers;
    this.plan = plan;
    this.bytesPerSecond = RateLimiter.create((double) bytesPerSecond);
    this.proceed = proceed;
    locks = client.getLedgerManagerFactory().newLedgerUnderreplicationManager();
  }

  /** Brings a ledger into line with the plan. */
  void improve(long ledgerId) throws ReplicationException {
    locks.acquireUnderreplicatedLedger(ledgerId);
    try {
      if (plan.isAbandoned(metadata(ledgerId).getValue())) {
        BlockingLedger.await(BlockingLedger.await(ledgers.recover(ledgerId)).closeAsync());
      }
      Versioned<LedgerMetadata> stored = metadata(ledgerId);
      Optional<LedgerMetadata> improved = plan.improved(stored.getValue());
      if (improved.isPresent() && copy(stored.getValue(), improved.get())) {
        BlockingLedger.await(
            client
                .getLedgerManager()
                .writeLedgerMetadata(ledgerId, improved.get(), stored.getVersion()));
        plan.copied(stored.getValue(), improved.get());
      }
    } finally {
      locks.releaseUnderreplicatedLedger(ledgerId);
    }
  }

  private Versioned<LedgerMetadata> metadata(long ledgerId) {
    return BlockingLedger.await(client.getLedgerManager().readLedgerMetadata(ledgerId));
  }

  /** Returns whether all entries are durable on the new bookies. */
  private boolean copy(LedgerMetadata before, LedgerMetadata after) {
    ReadHandle source = BlockingLedger.await(ledgers.read(before.getLedgerId()));
    try {
      long step = ChunkedReader.entriesPerChunk(source, CHUNK_BYTES);
      for (long fragment : after.getAllEnsembles().keySet()) {
        List<BookieId> targets = ReplicaPlan.added(before, after, fragment);
        long last = ReplicaPlan.lastEntry(after, fragment);
        for (long first = fragment; first <= last && !targets.isEmpty(); first += step) {
          if (!proceed.getAsBoolean() || !targets.stream().allMatch(this::hasRoom)) {
            return false;
          }
          copy(source, first, Math.min(last, first + step - 1), targets);
        }
      }
      return true;
    } finally {
      var _ = source.closeAsync();
    }
  }

  /** A bookie that is not Tallyring's would accept copies until its disk is full. */
  private boolean hasRoom(BookieId target) {
    return DiskQueries.query(client, target)
        .join()
        .filter(disk -> !disk.isAlmostFull())
        .isPresent();
  }

  private void copy(ReadHandle source, long first, long last, List<BookieId> targets) {
    List<CompletableFuture<Void>> writes = new ArrayList<>();
    int bytes = 0;
    try (LedgerEntries entries = BlockingLedger.await(source.readAsync(first, last))) {
      for (LedgerEntry entry : entries) {
        byte[] content = entry.getEntryBytes();
        for (BookieId target : targets) {
          writes.add(
              client.addReplica(source, entry.getEntryId(), entry.getLength(), content, target));
          bytes += content.length;
        }
      }
    }
    BlockingLedger.await(CompletableFuture.allOf(writes.toArray(CompletableFuture[]::new)));
    bytesPerSecond.acquire(Math.max(1, bytes));
  }

  @Override
  public void close() throws ReplicationException {
    locks.close();
  }
}
