package org.tallyring.client;

import java.util.concurrent.CompletableFuture;

/** A subscription to the result of a query; see {@link TallyringClient#watch}. Thread-safe. */
public final class QueryWatch implements AutoCloseable {
  private final Watch<?, ?> watch;

  QueryWatch(Watch<?, ?> watch) {
    this.watch = watch;
  }

  /**
   * Completes when the watch is closed, or exceptionally with a {@link TallyringException} after an
   * error that is not retryable, such as an unknown metric.
   */
  public CompletableFuture<Void> ended() {
    return watch.ended();
  }

  /** Ends the watch. A call of the listener may still be in progress. */
  @Override
  public void close() {
    watch.close();
  }
}
