package org.tallyring.shardserver.server;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.internal.v1.StoredReplicas;
import org.tallyring.shardserver.journal.RegisteredBookies;

/**
 * Counts the replicas of all stored data while this shard is the controller. A count reads the
 * metadata of every ledger, so it has its own thread, and is rare unless the bookies change or a
 * repair is in progress. Any thread may read the result.
 */
final class ReplicaMonitor implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(ReplicaMonitor.class);

  private static final long CHECK_SECONDS = 2;
  private static final Duration SHORT_PAUSE = Duration.ofSeconds(10);
  private static final Duration LONG_PAUSE = Duration.ofMinutes(5);

  /** Limits repeated counts to 5% of the time. */
  private static final int PAUSE_PER_DURATION = 20;

  private final RegisteredBookies bookies;
  private final int rangeCount;
  private final BooleanSupplier isController;
  private final LongSupplier nanoClock;
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(
          task -> {
            Thread named = new Thread(task, "replica-monitor");
            named.setDaemon(true);
            return named;
          });

  private volatile @Nullable StoredReplicas latest;

  // Confined to the thread.
  private long countedChanges;
  private long dueNanos;

  ReplicaMonitor(
      RegisteredBookies bookies,
      int rangeCount,
      BooleanSupplier isController,
      LongSupplier nanoClock) {
    this.bookies = bookies;
    this.rangeCount = rangeCount;
    this.isController = isController;
    this.nanoClock = nanoClock;
  }

  /**
   * Starts the periodic checks.
   *
   * @param changed called after the result has changed
   */
  void start(Runnable changed) {
    var unused =
        thread.scheduleWithFixedDelay(
            () -> checkAndReport(changed), CHECK_SECONDS, CHECK_SECONDS, TimeUnit.SECONDS);
  }

  private void checkAndReport(Runnable changed) {
    Optional<StoredReplicas> before = latest();
    try {
      check();
      if (!latest().equals(before)) {
        changed.run();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      log.debug("Cannot count the replicas; retrying", e);
    }
  }

  /** Counts the replicas if that is due. */
  void check() throws InterruptedException {
    if (!isController.getAsBoolean()) {
      latest = null;
      return;
    }
    long changes = bookies.changes();
    long begin = nanoClock.getAsLong();
    if (latest != null && changes == countedChanges && begin - dueNanos < 0) {
      return;
    }
    StoredReplicas counted = bookies.countReplicas();
    long end = nanoClock.getAsLong();
    // A new range has no ledger until its first owner opens it.
    boolean settled =
        counted.getUnderReplicatedLedgers() == 0 && counted.getByRangeCount() >= rangeCount;
    Duration pause = settled ? LONG_PAUSE : SHORT_PAUSE;
    dueNanos = end + Math.max(pause.toNanos(), PAUSE_PER_DURATION * (end - begin));
    countedChanges = changes;
    latest = counted;
  }

  /** Empty on other shards, and while no ledger has been found. */
  Optional<StoredReplicas> latest() {
    return Optional.ofNullable(latest).filter(counted -> counted.getByRangeCount() > 0);
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
