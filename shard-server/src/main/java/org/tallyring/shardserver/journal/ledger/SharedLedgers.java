package org.tallyring.shardserver.journal.ledger;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.bookkeeper.client.api.WriteHandle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.shardserver.coordination.RangeStore;
import org.tallyring.topology.window.Elapsed;

/**
 * The shared ledgers of a process: the one that its ranges write to, and former ones that some of
 * them have not left yet. Thread-safe.
 *
 * <p>A ledger is given up when it is full, old, unused or has failed, and when bookies came that
 * allow more copies. Each range then brings what only that ledger has into its own segment and
 * takes its name out of its record. Nobody needs the ledger after that, and it is deleted.
 *
 * <p><b>A ledger that a lost journal used</b> is left to the next owner of that range, who reads it
 * and then deletes it if no other record names it ({@link #deleteUnlessNamed}). That cannot hit a
 * ledger that somebody is about to use: whoever wants to use one names it first, then sees it take
 * an entry, and by then nobody deletes it; or it is deleted, and takes none.
 */
final class SharedLedgers implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(SharedLedgers.class);

  /** How long a stop waits for ledgers to be deleted; a ledger left over costs some metadata. */
  private static final long END_SECONDS = 3;

  /**
   * Part of the erasure deadline. A ledger holds keys of ranges that may have moved since, so the
   * owner that deletes a key cannot release it.
   */
  static final long MAX_AGE_MILLIS = TimeUnit.MINUTES.toMillis(10);

  private final Ledgers ledgers;
  private final AvailableBookies bookies;
  private final RangeStore store;
  private final long fullBytes;

  /**
   * Who may have named a ledger in the record of a range, by ledger, until it ends. It ends once: a
   * journal that is lost while it tells its record that it leaves does both.
   */
  private final Map<SharedLedger, Set<SmallEntryWriter>> users = new HashMap<>();

  /** Those that a lost journal used, and that are not this process's to delete. */
  private final Set<SharedLedger> leftToOthers = new HashSet<>();

  private final Map<Long, CompletableFuture<Boolean>> deletions = new HashMap<>();

  /** Ledgers that nobody uses any more and that are being closed and deleted. */
  private final Set<CompletableFuture<?>> endings = ConcurrentHashMap.newKeySet();

  /** Unused ledgers whose deletion has failed. No record names them. */
  private final Set<SharedLedger> undeleted = ConcurrentHashMap.newKeySet();

  /** The ledger that {@link #expire} saw last, and since when. Only its thread uses them. */
  private @Nullable SharedLedger aging;

  private long agingSinceMillis;

  private @Nullable CompletableFuture<SharedLedger> present;
  private boolean allowed;

  /**
   * None yet, and none allowed.
   *
   * @param fullBytes at which size a ledger is given up
   */
  SharedLedgers(Ledgers ledgers, AvailableBookies bookies, RangeStore store, long fullBytes) {
    this.ledgers = ledgers;
    this.bookies = bookies;
    this.store = store;
    this.fullBytes = fullBytes;
  }

  /** Allows ranges to share ledgers, or makes all of them stop it. */
  void allow(boolean sharing) {
    CompletableFuture<SharedLedger> former;
    synchronized (this) {
      allowed = sharing;
      former = present;
    }
    if (!sharing && former != null) {
      former.thenAccept(this::giveUp);
    }
  }

  synchronized boolean isAllowed() {
    return allowed;
  }

  /** The ledger to write to, made if there is none; the journal is a user until it has left. */
  synchronized CompletableFuture<SharedLedger> use(SmallEntryWriter journal) {
    CompletableFuture<SharedLedger> ledger = present;
    if (!allowed) {
      return CompletableFuture.failedFuture(
          new IllegalStateException("shared ledgers are disabled"));
    }
    if (ledger == null || ledger.isCompletedExceptionally()) {
      ledger = create();
      present = ledger;
    }
    return ledger.thenApply(
        made -> {
          synchronized (this) {
            Set<SmallEntryWriter> others = users.get(made);
            if (others == null) {
              throw new IllegalStateException("the shared ledger was already released");
            }
            others.add(journal);
          }
          return made;
        });
  }

  private CompletableFuture<SharedLedger> create() {
    return bookies
        .quorum()
        .map(quorum -> ledgers.createShared(quorum).thenApply(ledger -> begun(ledger, quorum)))
        .orElseGet(
            () ->
                CompletableFuture.failedFuture(
                    new IllegalStateException(
                        "cannot create a shared ledger: " + bookies.describe())));
  }

  private synchronized SharedLedger begun(WriteHandle ledger, Quorum quorum) {
    SharedLedger made =
        new SharedLedger(ledger, quorum, ledgers.threadOf(ledger), this::giveUpIfSpent);
    users.put(made, new HashSet<>());
    return made;
  }

  /** Whether a ledger is to be left by its users. */
  synchronized boolean isGivenUp(SharedLedger ledger) {
    return written() != ledger;
  }

  private synchronized @Nullable SharedLedger written() {
    return present == null || !present.isDone() || present.isCompletedExceptionally()
        ? null
        : present.join();
  }

  /** Gives a ledger up if it is full or has failed. */
  private void giveUpIfSpent(SharedLedger ledger) {
    if (ledger.hasFailed() || ledger.bytes() >= fullBytes) {
      giveUp(ledger);
    }
  }

  /** Gives up the ledgers whose users wait for an answer in vain. */
  void failIfSilent(int intervals) {
    List<SharedLedger> inUse;
    synchronized (this) {
      inUse = List.copyOf(users.keySet());
    }
    inUse.forEach(ledger -> ledger.failIfSilent(intervals));
  }

  /**
   * Releases the current ledger if it is old, and retries failed deletions. Called periodically.
   */
  void expire(long nowMillis) {
    SharedLedger ledger = written();
    if (ledger != aging) {
      aging = ledger;
      agingSinceMillis = nowMillis;
    } else if (ledger != null && Elapsed.atLeast(MAX_AGE_MILLIS, agingSinceMillis, nowMillis)) {
      giveUp(ledger);
    }
    for (SharedLedger failed : undeleted) {
      var unused = ledgers.delete(failed.id()).thenRun(() -> undeleted.remove(failed));
    }
  }

  /** Gives the present ledger up if the bookies that there are now allow more copies. */
  void bookiesChanged() {
    SharedLedger ledger = written();
    if (ledger != null
        && bookies.quorum().filter(q -> q.copies() > ledger.quorum().copies()).isPresent()) {
      giveUp(ledger);
    }
  }

  private void giveUp(SharedLedger ledger) {
    List<SmallEntryWriter> leaving;
    synchronized (this) {
      if (isGivenUp(ledger)) {
        return;
      }
      present = null;
      leaving = List.copyOf(users.getOrDefault(ledger, Set.of()));
    }
    log.debug("Shared ledger {}: released after {} bytes", ledger.id(), ledger.bytes());
    leaving.forEach(SmallEntryWriter::leaveIfDue);
    endIfUnused(ledger);
  }

  /** A range's record does not name a ledger any more, and what it had is in the own segment. */
  void left(SharedLedger ledger, SmallEntryWriter journal) {
    boolean unused;
    synchronized (this) {
      Set<SmallEntryWriter> others = users.getOrDefault(ledger, new HashSet<>());
      others.remove(journal);
      unused = others.isEmpty();
    }
    if (unused) {
      // No record may name it any more, so a crash would orphan it.
      giveUp(ledger);
    }
    endIfUnused(ledger);
  }

  /** A journal was lost whose record may name a ledger. */
  void lost(SharedLedger ledger, SmallEntryWriter journal) {
    synchronized (this) {
      if (users.containsKey(ledger)) {
        leftToOthers.add(ledger);
      }
    }
    left(ledger, journal);
  }

  private void endIfUnused(SharedLedger ledger) {
    boolean ours;
    synchronized (this) {
      Set<SmallEntryWriter> others = users.get(ledger);
      if (!isGivenUp(ledger) || others == null || !others.isEmpty()) {
        return;
      }
      users.remove(ledger);
      ours = !leftToOthers.remove(ledger);
    }
    CompletableFuture<Void> ending =
        ledger
            .close()
            .handle((closed, failure) -> ledger)
            .thenCompose(
                ended ->
                    ours
                        ? ledgers.delete(ledger.id())
                        : CompletableFuture.<Void>completedFuture(null));
    endings.add(ending);
    ending.whenComplete(
        (done, failure) -> {
          endings.remove(ending);
          if (failure != null) {
            undeleted.add(ledger);
            log.info(
                "Shared ledger {}: cannot delete the unused ledger; retrying later: {}",
                ledger.id(),
                failure.toString());
          }
        });
  }

  /**
   * Deletes an ended ledger unless a record of a range names it.
   *
   * @return whether it is gone
   */
  synchronized CompletableFuture<Boolean> deleteUnlessNamed(long ledgerId) {
    CompletableFuture<Boolean> underWay = deletions.get(ledgerId);
    if (underWay != null) {
      return underWay;
    }
    CompletableFuture<Boolean> deletion =
        store
            .all()
            .thenCompose(
                records ->
                    records.stream()
                            .anyMatch(range -> range.getSharedLedger().getLedgerId() == ledgerId)
                        ? CompletableFuture.completedFuture(false)
                        : ledgers.delete(ledgerId).thenApply(deleted -> true));
    deletions.put(ledgerId, deletion);
    deletion.whenComplete(
        (done, failure) -> {
          synchronized (this) {
            deletions.remove(ledgerId);
          }
        });
    return deletion;
  }

  /** Gives the present ledger up and waits a moment until those that nobody uses are deleted. */
  @Override
  public void close() {
    allow(false);
    try {
      CompletableFuture.allOf(endings.toArray(CompletableFuture[]::new))
          .get(END_SECONDS, TimeUnit.SECONDS);
    } catch (TimeoutException late) {
      log.info("Cleanup of {} shared ledgers is incomplete", endings.size());
    } catch (ExecutionException leftOver) {
      log.debug("Cannot clean up a shared ledger", leftOver);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
