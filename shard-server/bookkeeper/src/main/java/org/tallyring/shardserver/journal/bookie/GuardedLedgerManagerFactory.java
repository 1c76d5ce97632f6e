package org.tallyring.shardserver.journal.bookie;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.apache.bookkeeper.client.api.LedgerMetadata;
import org.apache.bookkeeper.meta.CleanupLedgerManager;
import org.apache.bookkeeper.meta.HierarchicalLedgerManagerFactory;
import org.apache.bookkeeper.meta.LedgerManager;
import org.apache.bookkeeper.versioning.Versioned;
import org.apache.zookeeper.KeeperException;

/**
 * Keeps a bookie's garbage collector from deleting ledgers that stale metadata does not list.
 *
 * <p>The collector reads a ledger's metadata before it deletes the ledger, and skips the ledger if
 * that read fails for another reason than a missing node. It waits for the result, so the read may
 * block here.
 */
final class GuardedLedgerManagerFactory extends HierarchicalLedgerManagerFactory {

  private final MetadataGuard guard;

  GuardedLedgerManagerFactory(MetadataGuard guard) {
    this.guard = guard;
  }

  @Override
  public LedgerManager newLedgerManager() {
    return new CleanupLedgerManager(super.newLedgerManager()) {
      @Override
      public CompletableFuture<Versioned<LedgerMetadata>> readLedgerMetadata(long ledgerId) {
        try {
          guard.checkGeneration();
          guard.checkLedgerId(ledgerId);
        } catch (IOException | KeeperException | StaleMetadataException e) {
          return CompletableFuture.failedFuture(e);
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          return CompletableFuture.failedFuture(e);
        }
        return super.readLedgerMetadata(ledgerId);
      }
    };
  }
}
