package org.tallyring.shardserver.ownership.intake;

import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.layer.DeferredReads;
import org.tallyring.shardserver.history.HistoryException;
import org.tallyring.shardserver.memory.ConcurrencyLimiter;

/**
 * Runs queries on a range's loop and their file reads on other threads, so that the writer never
 * waits for a query's disk or bookie. See {@link DeferredReads}. Belongs to the loop.
 */
public final class HistoryQueries {

  /**
   * A query usually takes two attempts. It takes more when one result decides what is read next, or
   * when a flush replaces layers in between. Each of 64 metrics can also need two archives.
   */
  private static final int MAX_ATTEMPTS = 160;

  private static final Duration RETRY_DELAY = Duration.ofMillis(500);

  /**
   * Bounds the blobs that a range's queries, and separately its writes, read ahead. No budget
   * covers them until the writer has loaded them. A larger read runs alone.
   */
  static final long MAX_BLOB_BYTES = 1 << 20;

  private final ConcurrencyLimiter blobReads = new ConcurrencyLimiter(MAX_BLOB_BYTES);
  private final RangeEngine engine;
  private final Executor loop;
  private final Executor reader;
  private final BooleanSupplier serving;

  public HistoryQueries(
      RangeEngine engine, Executor loop, Executor reader, BooleanSupplier serving) {
    this.engine = engine;
    this.loop = loop;
    this.reader = reader;
    this.serving = serving;
  }

  /**
   * Runs a query that has no side effects. Completes on the loop: with null if the range stops
   * serving first, and with an error if a file cannot be read.
   */
  public <T> CompletableFuture<@Nullable T> run(Supplier<T> query) {
    return attempt(query, new DeferredReads(), 1);
  }

  @SuppressWarnings(
      "FutureReturnValueIgnored") // Nested, so that the limit covers only one attempt.
  private <T> CompletableFuture<@Nullable T> attempt(
      Supplier<T> query, DeferredReads reads, int number) {
    try {
      T result = engine.history().attempt(reads, query);
      if (reads.isComplete()) {
        return CompletableFuture.completedFuture(result);
      }
    } catch (RuntimeException e) {
      // With placeholders, a query can fail for no real reason, such as an overflow.
      if (reads.isComplete()) {
        return CompletableFuture.failedFuture(e);
      }
    }
    if (number == MAX_ATTEMPTS) {
      return CompletableFuture.failedFuture(
          unavailable("the history files changed during every attempt to read them"));
    }
    Supplier<CompletableFuture<CompletableFuture<@Nullable T>>> next =
        () -> readAndAttempt(query, reads, number);
    return (reads.blobBytes() == 0 ? next.get() : blobReads.run(reads.blobBytes(), next))
        .thenCompose(Function.identity());
  }

  /** Completes once the next attempt has run, with the result of that and any later ones. */
  @SuppressWarnings("FutureReturnValueIgnored") // The caller unwraps the result.
  private <T> CompletableFuture<CompletableFuture<@Nullable T>> readAndAttempt(
      Supplier<T> query, DeferredReads reads, int number) {
    return CompletableFuture.runAsync(reads::runMissing, reader)
        .<CompletableFuture<@Nullable T>>handleAsync(
            (done, failure) -> {
              if (!serving.getAsBoolean()) {
                return CompletableFuture.completedFuture(null);
              }
              if (failure == null) {
                return attempt(query, reads, number + 1);
              }
              Throwable cause = Errors.unwrap(failure);
              return CompletableFuture.failedFuture(
                  cause instanceof HistoryException
                      ? unavailable(String.valueOf(cause.getMessage()))
                      : cause);
            },
            loop);
  }

  /** The error of a request that needs a history file which cannot be read. */
  static StatusRuntimeException unavailable(String cause) {
    return Errors.retryable(
        Code.UNAVAILABLE,
        ErrorReason.ERROR_REASON_HISTORY_UNAVAILABLE,
        cause + ". Retry. If this persists, check the bookies and run `tally repair`",
        RETRY_DELAY);
  }
}
