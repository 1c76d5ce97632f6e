package org.tallyring.access.overload;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongSupplier;

/**
 * Measures the queueing delay of executors with empty tasks. The delay includes the wait for a
 * core. Thread-safe, but only one thread may sample.
 */
final class QueueProbes {
  private final class Probe implements Runnable {
    final Executor executor;
    volatile boolean queued;
    volatile long delay;
    long sentAt;

    Probe(Executor executor) {
      this.executor = executor;
    }

    @Override
    public void run() {
      delay = millis.getAsLong() - sentAt;
      queued = false;
    }
  }

  private final List<Probe> probes = new CopyOnWriteArrayList<>();
  private final LongSupplier millis;

  QueueProbes(LongSupplier millis) {
    this.millis = millis;
  }

  /** Adds an executor, and returns the action that removes it. */
  Runnable add(Executor executor) {
    Probe probe = new Probe(executor);
    probes.add(probe);
    return () -> probes.remove(probe);
  }

  /** Returns the longest wait of the earlier probes in milliseconds, and sends the next ones. */
  @SuppressWarnings("ModifyCollectionInEnhancedForLoop") // The loop iterates over a snapshot.
  long sample() {
    long now = millis.getAsLong();
    long longest = 0;
    for (Probe probe : probes) {
      if (probe.queued) {
        longest = Math.max(longest, now - probe.sentAt);
        continue;
      }
      longest = Math.max(longest, probe.delay);
      probe.sentAt = now;
      probe.queued = true;
      try {
        probe.executor.execute(probe);
      } catch (RejectedExecutionException stopped) {
        probes.remove(probe);
      }
    }
    return longest;
  }
}
