package org.tallyring.aggregator.query;

import com.google.common.collect.Comparators;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.transport.round.Scheduler;

/**
 * Retries a query that lacks ranges, so that a hand-off or a short failover only delays it.
 * Thread-safe.
 */
record RangeWait(Scheduler scheduler, LongSupplier nanoClock) {

  /**
   * Covers the usual failover. This aggregator may be the one that is cut off, so a longer wait
   * would keep its callers from trying another.
   */
  private static final Duration MAX_WAIT = Duration.ofSeconds(3);

  /**
   * The time for the last attempt, whose scan waits up to 1 s for moving ranges. The caller then
   * gets INCOMPLETE, which names the cause, instead of a timeout.
   */
  private static final Duration LAST_ATTEMPT = Duration.ofMillis(1_500);

  /** A longer timeout does not extend the wait. */
  static final Duration MAX_TIMEOUT = MAX_WAIT.plus(LAST_ATTEMPT);

  private static final Duration RETRY_DELAY = Duration.ofMillis(250);

  /** Runs attempts until one does not fail with INCOMPLETE, the time is up or the caller leaves. */
  <R> CompletableFuture<R> run(
      Supplier<CompletableFuture<R>> attempt, Duration timeout, CompletableFuture<?> abandoned) {
    Duration wait = Comparators.min(MAX_WAIT, timeout.minus(LAST_ATTEMPT));
    return runUntil(nanoClock.getAsLong() + wait.toNanos(), attempt, abandoned);
  }

  private <R> CompletableFuture<R> runUntil(
      long endNanos, Supplier<CompletableFuture<R>> attempt, CompletableFuture<?> abandoned) {
    return attempt
        .get()
        .exceptionallyCompose(failure -> {
          if (Errors.reasonOf(failure) != ErrorReason.ERROR_REASON_INCOMPLETE
              || endNanos - nanoClock.getAsLong() < RETRY_DELAY.toNanos()
              || abandoned.isDone()) {
            return CompletableFuture.failedFuture(failure);
          }
          CompletableFuture<Void> pause = new CompletableFuture<>();
          scheduler.schedule(() -> pause.complete(null), RETRY_DELAY);
          return pause.thenCompose(over -> runUntil(endNanos, attempt, abandoned));
        });
  }
}
