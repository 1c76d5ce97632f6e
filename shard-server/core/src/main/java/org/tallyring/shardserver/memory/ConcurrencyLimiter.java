package org.tallyring.shardserver.memory;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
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
public final class ConcurrencyLimiter {

  private record Waiter(long weight, CompletableFuture<Void> start) {}

  private final Queue<Waiter> waiting = new ArrayDeque<>();
  private final long maxPermits;
  private long permits;

  public ConcurrencyLimiter(long maxPermits) {
    this.maxPermits = maxPermits;
    permits = maxPermits;
  }

  /** Runs a task once a permit is free, and holds the permit until its future completes. */
  public <T> CompletableFuture<T> run(Supplier<CompletableFuture<T>> task) {
    return run(1, task);
  }

  /** Runs a task that takes several permits. One that needs more than there are runs alone. */
  public <T> CompletableFuture<T> run(long weight, Supplier<CompletableFuture<T>> task) {
    Waiter waiter = new Waiter(Math.min(weight, maxPermits), new CompletableFuture<>());
    synchronized (this) {
      waiting.add(waiter);
    }
    release(0);
    // A copy, because cancelling a future skips its own action.
    return waiter
        .start
        .thenCompose(acquired -> task.get())
        .whenComplete((result, failure) -> release(waiter.weight))
        .copy();
  }

  private void release(long released) {
    List<Waiter> ready = new ArrayList<>();
    synchronized (this) {
      permits += released;
      while (!waiting.isEmpty() && waiting.element().weight <= permits) {
        permits -= waiting.element().weight;
        ready.add(waiting.remove());
      }
    }
    ready.forEach(waiter -> waiter.start.complete(null));
  }
}
