package org.tallyring.shardserver.environment;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.random.RandomGenerator;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.memory.StateMemory;

/**
 * The source of a shard's threads, clocks, randomness and heap budget. A shard uses no others, so a
 * simulation can run it on one thread in virtual time. Thread-safe.
 *
 * <p>The caller of a {@code new} method shuts the executor down.
 */
public interface Environment {

  /** The time of day, which can step in either direction. */
  ShardClock clock();

  /** A monotonic clock that keeps running while the process is paused. */
  long nanos();

  RandomGenerator random();

  /** The heap budget, which the shards of a process share. */
  StateMemory memory();

  /** Runs the timeouts of the whole process. It is never shut down, and must not be blocked. */
  ScheduledExecutorService timer();

  /** Creates a serial scheduler, which logs failures and runs a failed periodic task again. */
  ScheduledExecutorService newScheduler(String name);

  /** Creates an event loop, which runs one task at a time in submission order. */
  ExecutorService newLoop(String name);

  ExecutorService newPool(String name, int threads);

  /** Like {@link CompletableFuture#orTimeout}, on this environment's timer. */
  default <T> CompletableFuture<T> orTimeout(CompletableFuture<T> future, Duration timeout) {
    if (!future.isDone()) {
      Runnable fail = () -> future.completeExceptionally(new TimeoutException());
      Future<?> pending = timer().schedule(fail, timeout.toNanos(), TimeUnit.NANOSECONDS);
      var _ = future.whenComplete((result, failure) -> pending.cancel(false));
    }
    return future;
  }
}
