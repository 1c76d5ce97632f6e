package org.tallyring.proto.call;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Retries a query while its response lacks ranges that are moving between shards. Such a range is
 * unavailable for about 100 ms, which callers should not notice. Thread-safe and non-blocking.
 */
public final class MovingRangeRetries {

  /** The delay before the first retry. It doubles with each retry, to limit the extra load. */
  private static final Duration FIRST_DELAY = Duration.ofMillis(25);

  /** Limits the delay to 100 ms, so that a range is read soon after its failover. */
  private static final int MAX_DOUBLINGS = 2;

  /** The delays add up to 775 ms. A range that is missing for longer has no owner to wait for. */
  private static final int MAX_RETRIES = 9;

  /**
   * No retry is scheduled after this time, because slow responses mean that the shards are busy.
   */
  private static final long RETRY_TIMEOUT_NANOS = 1_000_000_000;

  private final BiConsumer<Runnable, Duration> schedule;
  private final LongSupplier ticker;

  /**
   * Creates a policy without a time limit, for reads whose retries cover only the missing ranges.
   */
  public MovingRangeRetries(BiConsumer<Runnable, Duration> schedule) {
    this(schedule, () -> 0);
  }

  /**
   * Creates a retry policy.
   *
   * @param schedule runs a task after a delay
   * @param ticker the monotonic clock of that schedule, in nanoseconds
   */
  public MovingRangeRetries(BiConsumer<Runnable, Duration> schedule, LongSupplier ticker) {
    this.schedule = schedule;
    this.ticker = ticker;
  }

  /**
   * Returns the first complete response, or the last one if none is. Failures are not retried.
   *
   * @param query makes one attempt
   * @param isComplete tests whether a response needs no retry
   */
  public <T> CompletableFuture<T> run(
      Supplier<CompletableFuture<T>> query, Predicate<T> isComplete) {
    return attempt(query, isComplete, ticker.getAsLong(), 0);
  }

  private <T> CompletableFuture<T> attempt(
      Supplier<CompletableFuture<T>> query, Predicate<T> isComplete, long startNanos, int retries) {
    return query
        .get()
        .thenCompose(
            response -> {
              if (retries == MAX_RETRIES
                  || isComplete.test(response)
                  || ticker.getAsLong() - startNanos >= RETRY_TIMEOUT_NANOS) {
                return CompletableFuture.completedFuture(response);
              }
              CompletableFuture<Void> later = new CompletableFuture<>();
              schedule.accept(
                  () -> later.complete(null),
                  FIRST_DELAY.multipliedBy(1L << Math.min(retries, MAX_DOUBLINGS)));
              return later.thenCompose(
                  ignored -> attempt(query, isComplete, startNanos, retries + 1));
            });
  }
}
