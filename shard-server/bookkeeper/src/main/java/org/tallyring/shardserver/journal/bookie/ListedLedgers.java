package org.tallyring.shardserver.journal.bookie;

import com.google.common.collect.ImmutableSortedSet;
import com.google.common.collect.Iterables;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.bookkeeper.client.api.BKException;
import org.apache.bookkeeper.client.api.LedgerMetadata;
import org.apache.bookkeeper.meta.LedgerManager;
import org.apache.bookkeeper.meta.LedgerManager.LedgerRangeIterator;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.versioning.Versioned;

/** Reads which replicas the ledger metadata assigns to a bookie. Calls block. */
final class ListedLedgers {

  private static final int CONCURRENT_READS = 128;
  private static final long TIMEOUT_MILLIS = 10_000;

  private final LedgerManager manager;
  private final BookieId bookie;

  ListedLedgers(LedgerManager manager, BookieId bookie) {
    this.manager = manager;
    this.bookie = bookie;
  }

  /** Visits the ledgers that have the bookie in an ensemble. */
  void forEach(Consumer<LedgerMetadata> action) throws IOException {
    for (LedgerRangeIterator ranges = manager.getLedgerRanges(TIMEOUT_MILLIS); ranges.hasNext(); ) {
      for (List<Long> ids : Iterables.partition(ranges.next().getLedgers(), CONCURRENT_READS)) {
        for (var read : ids.stream().map(manager::readLedgerMetadata).toList()) {
          resultOf(read).filter(this::listsBookie).ifPresent(action);
        }
      }
    }
  }

  /** The ids of all ledgers, whichever bookies they have. */
  ImmutableSortedSet<Long> allIds() throws IOException {
    ImmutableSortedSet.Builder<Long> ids = ImmutableSortedSet.naturalOrder();
    for (LedgerRangeIterator ranges = manager.getLedgerRanges(TIMEOUT_MILLIS); ranges.hasNext(); ) {
      ids.addAll(ranges.next().getLedgers());
    }
    return ids.build();
  }

  private boolean listsBookie(LedgerMetadata ledger) {
    return ledger.getAllEnsembles().values().stream().anyMatch(each -> each.contains(bookie));
  }

  /** Returns a ledger's metadata; empty if it has been deleted. */
  Optional<LedgerMetadata> read(long ledgerId) throws IOException {
    return resultOf(manager.readLedgerMetadata(ledgerId));
  }

  /** Sets the mark of {@link AcceptedLoss}, unless the ledger has been deleted. */
  void acceptLoss(long ledgerId) throws IOException {
    var _ =
        resultOf(
            manager
                .readLedgerMetadata(ledgerId)
                .thenCompose(stored ->
                    manager.writeLedgerMetadata(
                        ledgerId, AcceptedLoss.marked(stored.getValue()), stored.getVersion())));
  }

  /** Whether a ledger still exists, on the same bookies. */
  boolean isCurrent(LedgerMetadata ledger) throws IOException {
    return read(ledger.getLedgerId())
        .filter(now -> now.getAllEnsembles().equals(ledger.getAllEnsembles()))
        .isPresent();
  }

  private static Optional<LedgerMetadata> resultOf(
      CompletableFuture<Versioned<LedgerMetadata>> read) throws IOException {
    try {
      return Optional.of(read.orTimeout(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS).join().getValue());
    } catch (CompletionException e) {
      if (e.getCause() instanceof BKException cause
          && cause.getCode() == BKException.Code.NoSuchLedgerExistsOnMetadataServerException) {
        return Optional.empty();
      }
      throw new IOException("cannot access the ledger metadata in ZooKeeper", e);
    }
  }
}
