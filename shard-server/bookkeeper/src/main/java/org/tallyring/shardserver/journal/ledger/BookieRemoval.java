package org.tallyring.shardserver.journal.ledger;

import io.grpc.Status.Code;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.apache.bookkeeper.bookie.BookieException;
import org.apache.bookkeeper.bookie.BookieException.CookieNotFoundException;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeperAdmin;
import org.apache.bookkeeper.client.ReroutedBookKeeper;
import org.apache.bookkeeper.client.api.LedgerMetadata;
import org.apache.bookkeeper.client.api.ReadHandle;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.discover.RegistrationManager;
import org.apache.bookkeeper.meta.LedgerUnderreplicationManager;
import org.apache.bookkeeper.meta.MetadataDrivers;
import org.apache.bookkeeper.meta.exceptions.MetadataException;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.replication.ReplicationException;
import org.apache.zookeeper.KeeperException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.shardserver.coordination.CoordinationException;
import org.tallyring.shardserver.coordination.ReplicaSetting;
import org.tallyring.shardserver.journal.JournalSettings;
import org.tallyring.shardserver.journal.bookie.ReplicaFindings;
import org.tallyring.shardserver.journal.transport.BookKeeperClient;

/**
 * Decommissions a stopped bookie once no ledger depends on it. Thread-safe.
 *
 * <p>Normally that is when auto-recovery has copied its ledgers to spares. If the operator replaces
 * its disk, or five replicas on five bookies have no spare, the ledgers continue to list the
 * bookie. A new disk under its id then counts as damaged, and copies the entries from its peers.
 */
final class BookieRemoval {

  private static final Logger log = LoggerFactory.getLogger(BookieRemoval.class);

  private final JournalSettings settings;
  private final ReroutedBookKeeper client;
  private final AvailableBookies bookies;

  /** The bookies' changes at the last requested audit. Polls must not repeat the audit. */
  private volatile long auditedChanges = -1;

  BookieRemoval(JournalSettings settings, ReroutedBookKeeper client, AvailableBookies bookies) {
    this.settings = settings;
    this.client = client;
    this.bookies = bookies;
  }

  /** Reads the ledgers that have entries on a bookie. */
  CompletableFuture<List<LedgerMetadata>> ledgersOn(BookieId bookie) {
    CompletableFuture<List<LedgerMetadata>> future = new CompletableFuture<>();
    new BookKeeperAdmin(client)
        .asyncGetLedgersContainBookies(
            Set.of(bookie),
            (code, ledgers) -> {
              if (code != BKException.Code.OK) {
                future.completeExceptionally(BKException.create(code));
                return;
              }
              future.complete(
                  ledgers.values().stream()
                      .filter(ledger ->
                          BookKeeperAdmin.areEntriesOfLedgerStoredInTheBookie(
                              ledger.getLedgerId(), bookie, ledger))
                      .toList());
            });
    return future;
  }

  /**
   * Removes a bookie, or advances the re-replication of its ledgers. Blocks.
   *
   * @param replace whether its disk is lost, and an empty one will follow
   * @param intact the running bookies that report no problem
   * @return the number of ledgers that still depend on the bookie
   */
  int attempt(
      BookieId bookie,
      boolean replace,
      List<LedgerMetadata> stored,
      Set<BookieId> intact,
      Set<BookieId> writable,
      ReplicaFindings findings) {
    // Another program's bookie would not copy the entries, so it needs the re-replication.
    boolean copiesItself = replace && findings.hasGeneration().join();
    int left = 0;
    for (LedgerMetadata ledger : stored) {
      if (!isCompleteWithout(ledger, bookie, intact)
          || !(copiesItself || awaitsNewDisk(ledger, bookie, intact, writable))) {
        left++;
      } else if (!ledger.isClosed() && !copiesItself) {
        // Auto-recovery cannot find the end without a spare, and the new disk may be long in
        // coming.
        var _ =
            new Ledgers(client, settings.cluster())
                .recover(ledger.getLedgerId())
                .thenCompose(ReadHandle::closeAsync);
        left++;
      }
    }
    if (left > 0) {
      startReReplication();
      return left;
    }
    if (!stored.isEmpty()) {
      expectEmptyDisk(findings);
    }
    unregister(bookie);
    bookies.pollForRemoved();
    return 0;
  }

  /** Whether the intact bookies have every acknowledged entry that the bookie had. */
  private static boolean isCompleteWithout(
      LedgerMetadata ledger, BookieId bookie, Set<BookieId> intact) {
    return ensemblesWith(ledger, bookie)
        .allMatch(each -> outside(each, intact) < ledger.getAckQuorumSize());
  }

  /** Whether too few spares exist to repair a ledger that can do without the bookie's disk. */
  private static boolean awaitsNewDisk(
      LedgerMetadata ledger, BookieId bookie, Set<BookieId> intact, Set<BookieId> writable) {
    // With a smaller ack quorum, discarding an intact disk could leave a single replica of an
    // entry.
    return ledger.getAckQuorumSize() >= ReplicaSetting.acks(ReplicaSetting.RAISED)
        && ensemblesWith(ledger, bookie)
            .anyMatch(each -> outside(writable, each) < outside(each, intact));
  }

  private static Stream<? extends List<BookieId>> ensemblesWith(
      LedgerMetadata ledger, BookieId bookie) {
    return ReplicaPlan.fragments(ledger).values().stream()
        .filter(ensemble -> ensemble.contains(bookie));
  }

  private static long outside(Collection<BookieId> bookies, Collection<BookieId> others) {
    return bookies.stream().filter(bookie -> !others.contains(bookie)).count();
  }

  private static void expectEmptyDisk(ReplicaFindings findings) {
    try {
      findings.expectEmptyDisk();
    } catch (KeeperException e) {
      throw new CoordinationException("cannot write the bookie metadata", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CoordinationException("the shard is stopping", e);
    }
  }

  /** Ends the delay in which auto-recovery waits for lost bookies to return. */
  private void startReReplication() {
    long changes = bookies.changes();
    if (auditedChanges == changes) {
      return;
    }
    try (LedgerUnderreplicationManager manager =
        client.getLedgerManagerFactory().newLedgerUnderreplicationManager()) {
      // BookKeeper's signal for an immediate audit is to store the same delay again.
      manager.setLostBookieRecoveryDelay(manager.getLostBookieRecoveryDelay());
      auditedChanges = changes;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ReplicationException e) {
      log.warn("Cannot start re-replication before its delay has passed: {}", e.toString());
    }
  }

  static RuntimeException live(BookieId id) {
    return Errors.of(
        Code.FAILED_PRECONDITION,
        ErrorReason.ERROR_REASON_BOOKIE_IS_LIVE,
        "cannot remove or replace bookie " + id + " while it is running. Stop it first");
  }

  private void unregister(BookieId bookie) {
    ServerConfiguration config = new ServerConfiguration();
    config.setMetadataServiceUri(BookKeeperClient.metadataUri(settings.zooKeeper()));
    config.setZkTimeout((int) settings.zooKeeperSessionTimeout().toMillis());
    try {
      MetadataDrivers.runFunctionWithRegistrationManager(
          config, manager -> removeCookie(manager, bookie));
    } catch (MetadataException | ExecutionException e) {
      throw new IllegalStateException("Bookie " + bookie + " could not be removed", e);
    }
  }

  private static boolean removeCookie(RegistrationManager manager, BookieId bookie) {
    try {
      if (manager.isBookieRegistered(bookie)) {
        throw live(bookie);
      }
      manager.removeCookie(bookie, manager.readCookie(bookie).getVersion());
      log.info("Bookie {} was removed: other bookies have its entries", bookie);
      return true;
    } catch (CookieNotFoundException removedByOthers) {
      return true;
    } catch (BookieException e) {
      throw new IllegalStateException("Bookie " + bookie + " could not be removed", e);
    }
  }
}
