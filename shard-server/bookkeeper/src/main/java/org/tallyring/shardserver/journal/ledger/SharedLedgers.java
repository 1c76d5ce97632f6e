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
import java.util.function.Predicate;
import org.apache.bookkeeper.client.api.WriteHandle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.shardserver.coordination.RangeStore;
import org.tallyring.topology.window.Elapsed;

/**
 * Manages a process's shared ledgers: the current one, and retired ones that some ranges still
 * reference. Thread-safe.
 *
 * <p>A ledger is retired when it is full, old, unused or failed, or when new bookies allow more
 * replicas. Each range then flushes its tail to its own segment and removes the ledger from its
 * record. After that, the ledger is deleted.
 *
 * <p><b>A ledger that a lost journal used</b> is left to the range's next owner, which reads it and
 * deletes it unless another record references it ({@link #deleteUnlessNamed}). This is safe for a
 * range that is about to use the ledger: it records the ledger first and then appends a probe
 * entry. If the probe succeeds, the ledger will not be deleted; if it was deleted, the probe fails.
 */
final class SharedLedgers implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(SharedLedgers.class);

  /** How long shutdown waits for deletions. A leaked ledger costs only metadata. */
  private static final long CLOSE_TIMEOUT_SECONDS = 3;

  /**
   * Part of the erasure deadline. A ledger holds keys of ranges that may have moved since, so the
   * owner that deletes a key cannot release it.
   */
  static final long MAX_AGE_MILLIS = TimeUnit.MINUTES.toMillis(10);

  /**
   * A failover reads the bundles since the last checkpoint, with one request each. A checkpoint
   * costs one append per range, so the second limit keeps it to 1/16 of the appends.
   */
  static final int MIN_BUNDLES_PER_CHECKPOINT = 256;

  private static final int BUNDLES_PER_CHECKPOINT_AND_USER = 16;

  private final Ledgers ledgers;
  private final AvailableBookies bookies;
  private final RangeStore store;
  private final long fullBytes;

  /**
   * The writers whose range records may reference each ledger. A set rather than a count, because a
   * journal that is lost while leaving deregisters twice.
   */
  private final Map<SharedLedger, Set<SmallEntryWriter>> users = new HashMap<>();

  /** Ledgers that a lost journal used, which this process must not delete. */
  private final Set<SharedLedger> leftToOthers = new HashSet<>();

  private final Map<Long, CompletableFuture<Boolean>> deletions = new HashMap<>();

  /** In-progress closes and deletions of unused ledgers. */
  private final Set<CompletableFuture<?>> cleanups = ConcurrentHashMap.newKeySet();

  /** Unused ledgers whose deletion has failed. No record names them. */
  private final Set<SharedLedger> undeleted = ConcurrentHashMap.newKeySet();

  /** The ledger that {@link #expire} saw last, and since when. Only its thread uses them. */
  private @Nullable SharedLedger aging;

  private long agingSinceMillis;

  private @Nullable CompletableFuture<SharedLedger> current;
  private boolean closed;

  /**
   * Creates no ledger before the first {@link #use}.
   *
   * @param fullBytes the size at which a ledger is retired
   */
  SharedLedgers(Ledgers ledgers, AvailableBookies bookies, RangeStore store, long fullBytes) {
    this.ledgers = ledgers;
    this.bookies = bookies;
    this.store = store;
    this.fullBytes = fullBytes;
  }

  /** Returns the current ledger, creating it if needed, and registers the journal as a user. */
  synchronized CompletableFuture<SharedLedger> use(SmallEntryWriter journal) {
    CompletableFuture<SharedLedger> ledger = current;
    if (closed) {
      return CompletableFuture.failedFuture(new IllegalStateException("the journals are closed"));
    }
    if (ledger == null || ledger.isCompletedExceptionally()) {
      ledger = create();
      current = ledger;
    }
    return ledger.thenApply(created -> {
      synchronized (this) {
        Set<SmallEntryWriter> others = users.get(created);
        if (others == null) {
          throw new IllegalStateException("the shared ledger was already released");
        }
        others.add(journal);
      }
      return created;
    });
  }

  private CompletableFuture<SharedLedger> create() {
    return bookies
        .quorum()
        .map(quorum -> ledgers.createShared(quorum).thenApply(ledger -> register(ledger, quorum)))
        .orElseGet(() ->
            CompletableFuture.failedFuture(
                new IllegalStateException("cannot create a shared ledger: " + bookies.describe())));
  }

  private synchronized SharedLedger register(WriteHandle ledger, Quorum quorum) {
    SharedLedger created =
        new SharedLedger(ledger, quorum, ledgers.threadOf(ledger), this::onBundleComplete);
    users.put(created, new HashSet<>());
    return created;
  }

  /** Whether the ledger is retired, so that its users must leave it. */
  synchronized boolean isRetired(SharedLedger ledger) {
    return currentLedger() != ledger;
  }

  private synchronized @Nullable SharedLedger currentLedger() {
    return current == null || !current.isDone() || current.isCompletedExceptionally()
        ? null
        : current.join();
  }

  private void onBundleComplete(SharedLedger ledger) {
    if (ledger.hasFailed() || ledger.bytes() >= fullBytes) {
      retire(ledger);
      return;
    }
    long bundles = ledger.bundlesSinceCheckpoint();
    if (bundles >= MIN_BUNDLES_PER_CHECKPOINT
        && bundles >= (long) BUNDLES_PER_CHECKPOINT_AND_USER * userCount(ledger)) {
      ledger.checkpoint(() -> flushTails(ledger));
    }
  }

  private synchronized int userCount(SharedLedger ledger) {
    return users.getOrDefault(ledger, Set.of()).size();
  }

  /** Fails if a journal was lost, because the ledger may hold the only copy of its tail. */
  private CompletableFuture<?> flushTails(SharedLedger ledger) {
    List<SmallEntryWriter> writers;
    synchronized (this) {
      if (leftToOthers.contains(ledger) || !users.containsKey(ledger)) {
        return CompletableFuture.failedFuture(new IllegalStateException("a tail may be unflushed"));
      }
      writers = List.copyOf(users.get(ledger));
    }
    return CompletableFuture.allOf(
        writers.stream().map(SmallEntryWriter::flushTail).toArray(CompletableFuture[]::new));
  }

  /** Fails the ledgers whose appends have stalled. */
  void failIfStalled(int intervals) {
    List<SharedLedger> inUse;
    synchronized (this) {
      inUse = List.copyOf(users.keySet());
    }
    inUse.forEach(ledger -> ledger.failIfStalled(intervals));
  }

  /** Retires the current ledger if it is old, and retries failed deletions. Called periodically. */
  void expire(long nowMillis) {
    SharedLedger ledger = currentLedger();
    if (ledger != aging) {
      aging = ledger;
      agingSinceMillis = nowMillis;
    } else if (ledger != null && Elapsed.atLeast(MAX_AGE_MILLIS, agingSinceMillis, nowMillis)) {
      retire(ledger);
    }
    for (SharedLedger failed : undeleted) {
      var _ = ledgers.delete(failed.id()).thenRun(() -> undeleted.remove(failed));
    }
  }

  void retireCurrent() {
    SharedLedger ledger = currentLedger();
    if (ledger != null) {
      retire(ledger);
    }
  }

  /** Retires the current ledger if its quorum no longer fits the available bookies. */
  void bookiesChanged() {
    SharedLedger ledger = currentLedger();
    if (ledger != null && bookies.outdates(ledger.quorum())) {
      retire(ledger);
    }
  }

  /** Moves the current ledger off a failed bookie, with an append that changes the ensemble. */
  void evacuate(Predicate<WriteHandle> affected) {
    SharedLedger ledger = currentLedger();
    if (ledger != null && affected.test(ledger.handle())) {
      var _ = ledger.confirm();
    }
  }

  private void retire(SharedLedger ledger) {
    List<SmallEntryWriter> leaving;
    synchronized (this) {
      if (isRetired(ledger)) {
        return;
      }
      current = null;
      leaving = List.copyOf(users.getOrDefault(ledger, Set.of()));
    }
    log.debug("Shared ledger {}: released after {} bytes", ledger.id(), ledger.bytes());
    leaving.forEach(SmallEntryWriter::leaveIfDue);
    closeIfUnused(ledger);
  }

  /** Deregisters a range that has flushed its tail and removed the ledger from its record. */
  void left(SharedLedger ledger, SmallEntryWriter journal) {
    boolean unused;
    synchronized (this) {
      Set<SmallEntryWriter> others = users.getOrDefault(ledger, new HashSet<>());
      others.remove(journal);
      unused = others.isEmpty();
    }
    if (unused) {
      // No record references it any more, so a crash would orphan it.
      retire(ledger);
    }
    closeIfUnused(ledger);
  }

  /** Deregisters a lost journal whose record may still reference the ledger. */
  void lost(SharedLedger ledger, SmallEntryWriter journal) {
    synchronized (this) {
      if (users.containsKey(ledger)) {
        leftToOthers.add(ledger);
      }
    }
    left(ledger, journal);
  }

  private void closeIfUnused(SharedLedger ledger) {
    boolean ours;
    synchronized (this) {
      Set<SmallEntryWriter> others = users.get(ledger);
      if (!isRetired(ledger) || others == null || !others.isEmpty()) {
        return;
      }
      users.remove(ledger);
      ours = !leftToOthers.remove(ledger);
    }
    CompletableFuture<Void> cleanup =
        ledger
            .close()
            .handle((closed, failure) -> ledger)
            .thenCompose(ended ->
                ours ? ledgers.delete(ledger.id()) : CompletableFuture.<Void>completedFuture(null));
    cleanups.add(cleanup);
    cleanup.whenComplete((done, failure) -> {
      cleanups.remove(cleanup);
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
   * Deletes a closed ledger unless a range record references it.
   *
   * @return whether it was deleted
   */
  synchronized CompletableFuture<Boolean> deleteUnlessNamed(long ledgerId) {
    CompletableFuture<Boolean> inFlight = deletions.get(ledgerId);
    if (inFlight != null) {
      return inFlight;
    }
    CompletableFuture<Boolean> deletion =
        store
            .all()
            .thenCompose(records ->
                records.stream()
                        .anyMatch(range -> range.getSharedLedger().getLedgerId() == ledgerId)
                    ? CompletableFuture.completedFuture(false)
                    : ledgers.delete(ledgerId).thenApply(deleted -> true));
    deletions.put(ledgerId, deletion);
    deletion.whenComplete((done, failure) -> {
      synchronized (this) {
        deletions.remove(ledgerId);
      }
    });
    return deletion;
  }

  /** Retires the current ledger and waits briefly for unused ledgers to be deleted. */
  @Override
  public void close() {
    CompletableFuture<SharedLedger> last;
    synchronized (this) {
      closed = true;
      last = current;
    }
    if (last != null) {
      var _ = last.thenAccept(this::retire);
    }
    try {
      CompletableFuture.allOf(cleanups.toArray(CompletableFuture[]::new))
          .get(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (TimeoutException late) {
      log.info("Cleanup of {} shared ledgers is incomplete", cleanups.size());
    } catch (ExecutionException leftOver) {
      log.debug("Cannot clean up a shared ledger", leftOver);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
