package org.tallyring.client;

import java.util.concurrent.CompletableFuture;

/** A subscription to a ranking; see {@link Rankings#watch}. Thread-safe. */
public final class TopKWatch implements AutoCloseable {
  private final Watch<?, ?> watch;

  TopKWatch(Watch<?, ?> watch) {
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
