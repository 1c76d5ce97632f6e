package org.tallyring.access.overload;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Measures the queueing delay of executors with empty tasks. The delay includes the wait for a
 * core. Thread-safe, but only one thread may sample.
 */
final class QueueProbes {
  private static final class Probe implements Runnable {
    final Executor executor;
    volatile boolean queued;

    Probe(Executor executor) {
      this.executor = executor;
    }

    @Override
    public void run() {
      queued = false;
    }
  }

  private final List<Probe> probes = new CopyOnWriteArrayList<>();

  /** Adds an executor, and returns the action that removes it. */
  Runnable add(Executor executor) {
    Probe probe = new Probe(executor);
    probes.add(probe);
    return () -> probes.remove(probe);
  }

  /** Returns whether an earlier probe is still queued, and sends the next ones. */
  boolean sample() {
    boolean delayed = false;
    for (Probe probe : List.copyOf(probes)) {
      if (probe.queued) {
        delayed = true;
        continue;
      }
      probe.queued = true;
      try {
        probe.executor.execute(probe);
      } catch (RejectedExecutionException stopped) {
        probes.remove(probe);
      }
    }
    return delayed;
  }
}
