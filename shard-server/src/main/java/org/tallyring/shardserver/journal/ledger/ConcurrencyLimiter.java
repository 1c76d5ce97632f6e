package org.tallyring.shardserver.journal.ledger;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Limits the number of concurrent asynchronous tasks and queues the rest in FIFO order. Thread-safe
 * and non-blocking.
 *
 * <p>BookKeeper sends one request per entry. A shard that recovered all its ranges at once would
 * queue hundreds of thousands of small reads on one bookie. On a slow machine most would time out
 * and be retried, so startup would never finish.
 */
final class ConcurrencyLimiter {

  private final Queue<Runnable> waiting = new ArrayDeque<>();
  private int permits;

  ConcurrencyLimiter(int maxConcurrency) {
    permits = maxConcurrency;
  }

  /** Runs a task once a permit is free, and holds the permit until its future completes. */
  <T> CompletableFuture<T> run(Supplier<CompletableFuture<T>> task) {
    CompletableFuture<Void> permit = new CompletableFuture<>();
    acquire(() -> permit.complete(null));
    return permit.thenCompose(acquired -> task.get()).whenComplete((result, failure) -> release());
  }

  private void acquire(Runnable start) {
    synchronized (this) {
      if (permits == 0) {
        waiting.add(start);
        return;
      }
      permits--;
    }
    start.run();
  }

  private void release() {
    Runnable next;
    synchronized (this) {
      next = waiting.poll();
      if (next == null) {
        permits++;
        return;
      }
    }
    next.run();
  }
}
