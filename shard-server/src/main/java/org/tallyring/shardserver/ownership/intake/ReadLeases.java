package org.tallyring.shardserver.ownership.intake;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.IntFunction;
import java.util.function.IntToLongFunction;
import java.util.function.LongSupplier;
import org.tallyring.shardserver.coordination.Coordination;
import org.tallyring.shardserver.environment.Environment;

/**
 * A shard's clock, timer and source of epochs for {@link ReadLease}s. Thread-safe.
 *
 * @param nanos a monotonic clock that keeps running while the process is paused
 * @param timer runs a task after a delay by that clock
 * @param epochs see {@link Coordination#currentEpoch}
 * @param endedEpochs for each range, an epoch up to which all owners have exited; 0 if none is
 *     known
 */
public record ReadLeases(
    LongSupplier nanos,
    BiConsumer<Runnable, Duration> timer,
    IntFunction<CompletableFuture<Long>> epochs,
    IntToLongFunction endedEpochs) {

  /** Leases on the clock of an environment. */
  public static ReadLeases of(
      Coordination coordination,
      Environment environment,
      ScheduledExecutorService scheduler,
      IntToLongFunction endedEpochs) {
    return new ReadLeases(
        environment::nanos,
        (task, delay) -> {
          var unused = scheduler.schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
        },
        coordination::currentEpoch,
        endedEpochs);
  }

  /** Completes when every lease that another shard holds now has expired. */
  public CompletableFuture<Void> awaitExpiry() {
    CompletableFuture<Void> expired = new CompletableFuture<>();
    timer.accept(() -> expired.complete(null), ReadLease.TAKEOVER_WAIT);
    return expired;
  }
}
