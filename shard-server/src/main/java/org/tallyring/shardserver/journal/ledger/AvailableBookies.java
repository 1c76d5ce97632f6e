package org.tallyring.shardserver.journal.ledger;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.bookkeeper.discover.RegistrationClient;
import org.apache.bookkeeper.discover.RegistrationClient.RegistrationListener;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How many bookies there are, kept up to date by the metadata service. Choosing a quorum asks
 * nobody, so that opening all ranges of a shard at once costs no round trips for it. Thread-safe.
 */
final class AvailableBookies implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(AvailableBookies.class);

  private record Census(int registered, int writable) {}

  private final RegistrationClient registration;
  private final boolean singleMachine;
  private final Runnable changed;
  private final RegistrationListener listener;
  private final CompletableFuture<Void> counted = new CompletableFuture<>();
  private volatile Census census = new Census(0, 0);

  /**
   * Begins to count.
   *
   * @param changed called after each change, on a thread of the metadata service's; must not block
   */
  AvailableBookies(RegistrationClient registration, boolean singleMachine, Runnable changed) {
    this.registration = registration;
    this.singleMachine = singleMachine;
    this.changed = changed;
    this.listener = writable -> recount(writable.getValue().size());
  }

  /** Completes with the first count. */
  CompletableFuture<Void> start() {
    registration
        .watchWritableBookies(listener)
        .whenComplete(
            (done, failure) -> {
              if (failure != null) {
                counted.completeExceptionally(failure);
              }
            });
    return counted;
  }

  /** The quorum for a new ledger. */
  Optional<Quorum> quorum() {
    Census now = census;
    return Quorum.writable(now.registered(), now.writable(), singleMachine);
  }

  /** Whether a quorum keeps as many copies as the cluster's bookies are there for. */
  boolean suffices(Quorum quorum) {
    return quorum.copies() >= Quorum.wantedCopies(census.registered());
  }

  /** What there is, for an operator. */
  String describe() {
    Census now = census;
    return now.writable() + " of " + now.registered() + " bookies writable";
  }

  /** A bookie stays registered by its cookie when its process is gone: what is missing is known. */
  private void recount(int writable) {
    registration
        .getAllBookies()
        .whenComplete(
            (all, failure) -> {
              if (failure != null) {
                log.warn(
                    "Cannot list the registered bookies; counting only the writable ones", failure);
              }
              int known = all == null ? census.registered() : all.getValue().size();
              take(known, writable);
              counted.complete(null);
            });
  }

  private synchronized void take(int registered, int writable) {
    census = new Census(Math.max(registered, writable), writable);
    report();
    changed.run();
  }

  /**
   * Notices that a missing bookie was removed, so that nobody waits for it any more: of that the
   * watch does not tell. Asks only while one is missing.
   */
  void lookForRemoved() {
    if (census.registered() > census.writable()) {
      registration
          .getAllBookies()
          .thenAccept(
              all -> {
                synchronized (this) {
                  if (all.getValue().size() < census.registered()) {
                    take(all.getValue().size(), census.writable());
                  }
                }
              });
    }
  }

  private void report() {
    Optional<Quorum> quorum = quorum();
    if (quorum.isEmpty()) {
      log.warn(
          "{}: too few for new segments, so ranges cannot be opened. Start more bookies",
          describe());
    } else if (!suffices(quorum.get())) {
      log.warn(
          "{}: new segments get {} replicas instead of {}. Start the missing bookies",
          describe(),
          quorum.get().copies(),
          Quorum.wantedCopies(census.registered()));
    } else if (quorum.get().copies() == 1) {
      log.info(
          "One replica: data survives a process or system crash, but not the loss of the disk");
    } else {
      log.info("{}: new segments get {} replicas", describe(), quorum.get().copies());
    }
  }

  @Override
  public void close() {
    registration.unwatchWritableBookies(listener);
  }
}
