package org.tallyring.shardserver.ownership;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import org.tallyring.shardserver.environment.Environment;
import org.tallyring.shardserver.journal.RangeJournals;
import org.tallyring.shardserver.ownership.term.RangeExecutors;
import org.tallyring.shardserver.ownership.term.SnapshotThrottle;

/**
 * The event loops of a shard. Each is the single writer of the ranges pinned to it.
 *
 * <p>A range's state has no locks because every access, reads included, is a task on its loop, and
 * a loop runs tasks one at a time in submission order.
 *
 * <p>A pool rebuilds ranges that are not served yet, which would stall a loop for a second or more.
 * One thread serializes the snapshots of all ranges. Another verifies ranges and writes named
 * snapshots.
 */
public final class RangeLoops implements AutoCloseable {
  /**
   * Replays block on history files. With a thread for each and one to spare, the read of a shared
   * ledger, which all takeovers await, does not queue behind them.
   */
  static final int MIN_REPLAY_THREADS = RangeJournals.MAX_CONCURRENT_REPLAYS + 1;

  private final List<ExecutorService> loops = new ArrayList<>();
  private final ExecutorService replayer;
  private final ExecutorService snapshotWriter;
  private final ExecutorService scanner;
  private final SnapshotThrottle snapshotThrottle;

  /**
   * Starts the loops.
   *
   * @param name the thread name prefix
   * @param count the number of loops; 0 for one per core
   */
  public RangeLoops(String name, int count, Environment environment) {
    int threads = count == 0 ? Runtime.getRuntime().availableProcessors() : count;
    for (int i = 0; i < threads; i++) {
      loops.add(environment.newLoop(name + "-loop-" + i));
    }
    replayer = environment.newPool(name + "-replay", Math.max(threads, MIN_REPLAY_THREADS));
    snapshotWriter = environment.newPool(name + "-snapshots", 1);
    scanner = environment.newPool(name + "-scans", 1);
    snapshotThrottle =
        new SnapshotThrottle(snapshotWriter, environment::nanos, environment.memory());
  }

  /** The loop that a range is permanently pinned to. */
  ExecutorService loopOf(int rangeId) {
    return loops.get(rangeId % loops.size());
  }

  /** Restores snapshots and replays journals. */
  ExecutorService replayer() {
    return replayer;
  }

  /** Runs verifications and named snapshots, which read all history and must not delay a flush. */
  ExecutorService scanner() {
    return scanner;
  }

  RangeExecutors executorsOf(int rangeId) {
    return new RangeExecutors(loopOf(rangeId), replayer, snapshotThrottle);
  }

  /** Lets the loops finish what was submitted, for a few seconds at most. */
  @Override
  public void close() {
    replayer.shutdownNow();
    snapshotWriter.shutdownNow();
    scanner.shutdownNow();
    loops.forEach(ExecutorService::shutdown);
    for (ExecutorService loop : loops) {
      try {
        if (!loop.awaitTermination(5, TimeUnit.SECONDS)) {
          loop.shutdownNow();
        }
      } catch (InterruptedException e) {
        loop.shutdownNow();
        Thread.currentThread().interrupt();
      }
    }
  }
}
