package org.tallyring.shardserver.journal.ledger;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.bookkeeper.discover.RegistrationClient;
import org.apache.bookkeeper.discover.RegistrationClient.RegistrationListener;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.shardserver.coordination.ReplicaSetting;

/**
 * Caches the number of registered and writable bookies, updated by a metadata watch, so that
 * choosing a quorum needs no round trip. Thread-safe.
 */
final class AvailableBookies implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(AvailableBookies.class);

  private static final Duration SETTLING = Duration.ofMinutes(2);

  private record BookieCounts(int registered, int writable) {}

  private final RegistrationClient registration;
  private final boolean singleMachine;
  private final Runnable changed;
  private final RegistrationListener listener;
  private final CompletableFuture<Void> counted = new CompletableFuture<>();
  private final AtomicLong changes = new AtomicLong();
  private volatile BookieCounts counts = new BookieCounts(0, 0);
  private volatile int setting = ReplicaSetting.DEFAULT;
  private volatile long raisedNanos = System.nanoTime();

  /**
   * Creates the cache; {@link #start} registers the watch.
   *
   * @param changed called on a metadata thread after each change; must not block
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
        .whenComplete((done, failure) -> {
          if (failure != null) {
            counted.completeExceptionally(failure);
          }
        });
    return counted;
  }

  /** The quorum for a new ledger. */
  Optional<Quorum> quorum() {
    BookieCounts now = counts;
    return Quorum.writable(now.registered(), now.writable(), singleMachine, setting);
  }

  /** Applies the cluster's {@link ReplicaSetting}, which counts as a change of the bookies. */
  void setReplicas(int replicas) {
    if (replicas > setting) {
      synchronized (this) {
        raisedNanos = System.nanoTime();
        setting = replicas;
        update(counts.registered(), counts.writable());
      }
    }
  }

  int setting() {
    return setting;
  }

  /** The writable bookies that a write needs, except in a standalone. */
  int required() {
    return ReplicaSetting.acks(setting);
  }

  /** Whether every writer has had ample time to leave the ledgers of the previous setting. */
  boolean isSettled() {
    return System.nanoTime() - raisedNanos > SETTLING.toNanos();
  }

  /** Whether a new ledger would be stronger than an open one, or that one must lack a bookie. */
  boolean outdates(Quorum open) {
    return quorum()
        .filter(next ->
            next.replicas() > open.replicas()
                || next.acks() > open.acks()
                || counts.writable() < open.replicas())
        .isPresent();
  }

  /** Whether a quorum has the replica count expected for the registered bookies. */
  boolean suffices(Quorum quorum) {
    return quorum.replicas() >= ReplicaSetting.targetReplicas(counts.registered(), setting);
  }

  void register(MeterRegistry registry) {
    Gauge.builder("tallyring.bookies.registered", () -> counts.registered())
        .description("Bookies of the cluster, running or not")
        .register(registry);
    Gauge.builder("tallyring.bookies.writable", () -> counts.writable())
        .description("Bookies that accept new entries")
        .register(registry);
  }

  long changes() {
    return changes.get();
  }

  /** Summarizes bookie availability for log and error messages. */
  String describe() {
    BookieCounts now = counts;
    return now.writable() + " of " + now.registered() + " bookies writable";
  }

  /** A stopped bookie stays registered through its cookie, so missing bookies can be counted. */
  private void recount(int writable) {
    registration
        .getAllBookies()
        .whenComplete((all, failure) -> {
          if (failure != null) {
            log.warn(
                "Cannot list the registered bookies; counting only the writable ones", failure);
          }
          int known = all == null ? counts.registered() : all.getValue().size();
          update(known, writable);
          counted.complete(null);
        });
  }

  private synchronized void update(int registered, int writable) {
    counts = new BookieCounts(Math.max(registered, writable), writable);
    changes.incrementAndGet();
    report();
    changed.run();
  }

  /**
   * Polls for decommissioned bookies, which the watch does not report. Does nothing unless a
   * registered bookie is not writable.
   */
  void pollForRemoved() {
    if (counts.registered() > counts.writable()) {
      registration
          .getAllBookies()
          .thenAccept(all -> {
            synchronized (this) {
              if (all.getValue().size() < counts.registered()) {
                update(all.getValue().size(), counts.writable());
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
          quorum.get().replicas(),
          ReplicaSetting.targetReplicas(counts.registered(), setting));
    } else if (quorum.get().replicas() == 1) {
      log.info(
          "One replica: data survives a process or system crash, but not the loss of the disk");
    } else {
      log.info("{}: new segments get {} replicas", describe(), quorum.get().replicas());
    }
  }

  @Override
  public void close() {
    registration.unwatchWritableBookies(listener);
  }
}
