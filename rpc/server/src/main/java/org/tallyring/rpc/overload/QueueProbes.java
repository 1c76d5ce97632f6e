package org.tallyring.rpc.overload;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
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

  private final Map<Executor, Probe> probes = new ConcurrentHashMap<>();
  private final LongSupplier millis;

  QueueProbes(LongSupplier millis) {
    this.millis = millis;
  }

  /** Adds an executor, unless another server of the process has. */
  void add(Executor executor) {
    probes.computeIfAbsent(executor, Probe::new);
  }

  /** Returns the longest wait of the earlier probes in milliseconds, and sends the next ones. */
  @SuppressWarnings("ModifyCollectionInEnhancedForLoop") // The map is concurrent.
  long sample() {
    long now = millis.getAsLong();
    long longest = 0;
    for (Probe probe : probes.values()) {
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
        probes.remove(probe.executor);
      }
    }
    return longest;
  }
}
