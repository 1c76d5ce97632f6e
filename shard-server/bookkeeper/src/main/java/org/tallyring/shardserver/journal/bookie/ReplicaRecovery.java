package org.tallyring.shardserver.journal.bookie;

import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.replication.AutoRecoveryMain;
import org.apache.bookkeeper.stats.NullStatsLogger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.shardserver.journal.transport.ResilientMetadataDriver;
import org.tallyring.shardserver.loop.LoggingScheduler;

/**
 * Runs BookKeeper's auto-recovery, which re-replicates the ledgers of lost bookies, and restarts it
 * whenever it stops.
 *
 * <p>Auto-recovery stops permanently when its ZooKeeper session expires, for example after a long
 * process pause. If the bookie ran it, as BookKeeper offers, it would also shut down the bookie,
 * which has re-registered and could still serve.
 */
final class ReplicaRecovery implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(ReplicaRecovery.class);

  private static final long RETRY_SECONDS = 2;
  private static final long STOP_TIMEOUT_SECONDS = 10;

  private final ServerConfiguration conf;
  private final ScheduledExecutorService thread = LoggingScheduler.daemon("copy-recovery");

  /** Confined to the recovery thread. */
  private @Nullable AutoRecoveryMain running;

  private ReplicaRecovery(ServerConfiguration conf) {
    this.conf = conf;
  }

  /** Starts auto-recovery, and keeps it running until closed. */
  static ReplicaRecovery start(ServerConfiguration conf) {
    // Auto-recovery is a BookKeeper client too.
    ResilientMetadataDriver.install();
    ReplicaRecovery recovery = new ReplicaRecovery(conf);
    recovery.thread.execute(recovery::launch);
    return recovery;
  }

  private void launch() {
    try {
      AutoRecoveryMain next = new AutoRecoveryMain(conf, NullStatsLogger.INSTANCE);
      running = next;
      next.setExceptionHandler((failedThread, cause) -> scheduleRestart(next, cause));
      next.start();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (Exception e) {
      scheduleRestart(running, e);
    }
  }

  /** Schedules a restart, which is skipped if the failed instance has already been replaced. */
  private void scheduleRestart(@Nullable AutoRecoveryMain failed, Throwable cause) {
    try {
      thread.schedule(
          () -> {
            if (running != failed) {
              return;
            }
            log.info("Re-replication has stopped and is restarting: {}", cause.toString());
            try {
              stop();
            } finally {
              launch();
            }
          },
          RETRY_SECONDS,
          TimeUnit.SECONDS);
    } catch (RejectedExecutionException closed) {
      log.debug("Re-replication is closed", closed);
    }
  }

  private void stop() {
    AutoRecoveryMain last = running;
    running = null;
    if (last != null) {
      interruptElection();
      last.shutdown();
    }
  }

  /**
   * On every bookie but the auditor, BookKeeper's election blocks the thread on which it queues its
   * shutdown, and it waits 10 s before it interrupts that thread.
   */
  private void interruptElection() {
    String name = "AuditorElector-" + conf.getBookieId();
    Thread.getAllStackTraces().keySet().stream()
        .filter(candidate -> candidate.getName().equals(name))
        .forEach(Thread::interrupt);
  }

  @Override
  public void close() throws Exception {
    try {
      thread.submit(this::stop).get(STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } finally {
      thread.shutdownNow();
    }
  }
}
