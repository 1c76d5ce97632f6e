package org.tallyring.shardserver.server;

import com.google.common.base.Throwables;
import com.google.common.util.concurrent.ThreadFactoryBuilder;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.internal.v1.StoredReplicas;
import org.tallyring.shardserver.journal.RegisteredBookies;
import org.tallyring.shardserver.loop.LoggingScheduler;

/**
 * Counts the replicas of all stored data while this shard is the controller, and adds those that
 * are pending. A count reads the metadata of every ledger, so it is rare unless the bookies change
 * or a repair is in progress. Counting and copying each have a thread. Any thread may read the
 * result.
 */
final class ReplicaMonitor implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(ReplicaMonitor.class);

  private static final long CHECK_SECONDS = 2;
  private static final Duration SHORT_PAUSE = Duration.ofSeconds(10);
  private static final Duration LONG_PAUSE = Duration.ofMinutes(5);
  private static final Duration SETTLING = Duration.ofSeconds(30);

  /** Limits repeated counts to 5% of the time. */
  private static final int PAUSE_PER_DURATION = 20;

  private final RegisteredBookies bookies;
  private final int rangeCount;
  private final BooleanSupplier isController;
  private final LongSupplier nanoClock;
  private final long copyBytesPerSecond;
  private final ScheduledExecutorService threads =
      new LoggingScheduler(
          2,
          new ThreadFactoryBuilder().setNameFormat("replica-monitor-%d").setDaemon(true).build());
  private final AtomicBoolean copying = new AtomicBoolean();

  private volatile @Nullable StoredReplicas latest;

  // Confined to the periodic check.
  private long countedChanges;
  private long changedNanos;
  private long dueNanos;

  ReplicaMonitor(
      RegisteredBookies bookies,
      int rangeCount,
      BooleanSupplier isController,
      long copyBytesPerSecond,
      LongSupplier nanoClock) {
    this.copyBytesPerSecond = copyBytesPerSecond;
    this.bookies = bookies;
    this.rangeCount = rangeCount;
    this.isController = isController;
    this.nanoClock = nanoClock;
    changedNanos = nanoClock.getAsLong() - SETTLING.toNanos();
  }

  /**
   * Starts the periodic checks.
   *
   * @param changed called after the result has changed
   */
  void start(Runnable changed) {
    var _ =
        threads.scheduleWithFixedDelay(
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
      log.warn("Cannot report the replicas of stored data: {}", e.toString());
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
    StoredReplicas previous = latest;
    if (previous != null
        && !previous.getCountFailed()
        && changes == countedChanges
        && begin - dueNanos < 0) {
      return;
    }
    if (changes != countedChanges) {
      changedNanos = begin;
    }
    StoredReplicas counted;
    try {
      counted = bookies.countReplicas();
    } catch (RuntimeException e) {
      log.warn(
          "Cannot count the replicas of stored data; retrying: {}",
          Throwables.getRootCause(e).toString());
      // The totals remain, so that a failure does not resolve their alert.
      latest =
          (previous == null ? StoredReplicas.newBuilder() : previous.toBuilder())
              .clearByRange()
              .clearMargin()
              .setCountFailed(true)
              .build();
      return;
    }
    long end = nanoClock.getAsLong();
    // A new range has no ledger until its first owner opens it. Segments close soon after a change.
    boolean settled =
        counted.getUnderReplicatedLedgers() == 0
            && counted.getPendingBytes() == 0
            && counted.getByRangeCount() >= rangeCount
            && begin - changedNanos >= SETTLING.toNanos();
    Duration pause = settled ? LONG_PAUSE : SHORT_PAUSE;
    dueNanos = end + Math.max(pause.toNanos(), PAUSE_PER_DURATION * (end - begin));
    countedChanges = changes;
    latest = counted;
    if (counted.getPendingBytes() > 0 && copying.compareAndSet(false, true)) {
      threads.execute(() -> copy(counted.getPendingBytes()));
    }
  }

  private void copy(long bytes) {
    log.info("Copying {} bytes of stored data to further bookies", bytes);
    try {
      bookies.addReplicas(copyBytesPerSecond, isController);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      log.warn("Cannot add replicas to stored data; retrying: {}", e.toString());
    } finally {
      copying.set(false);
    }
  }

  /** Empty on other shards, and until a count has failed or found a ledger. */
  Optional<StoredReplicas> latest() {
    return Optional.ofNullable(latest)
        .filter(counted -> counted.getCountFailed() || counted.getByRangeCount() > 0);
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
