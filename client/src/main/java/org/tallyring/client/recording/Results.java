package org.tallyring.client.recording;

import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.client.Increment;
import org.tallyring.client.RecordFailure;
import org.tallyring.client.RecordResult;
import org.tallyring.client.TallyringException;

/**
 * Reports the outcomes of increments to callers, and releases their byte budget.
 *
 * <p>Future callbacks and the failure listener run on a separate thread, because they may block or
 * record again, which the loop must not do. The budget is released first, so that a listener that
 * records cannot deadlock.
 *
 * <p>Confined to the loop.
 */
final class Results {

  private static final Logger logger = LoggerFactory.getLogger(Results.class);

  private final Executor callbacks;
  private final ByteBudget budget;
  private final @Nullable Consumer<RecordFailure> onFailure;
  private final RecordingCounts counts;
  private final Runnable onDelivered;

  /** The number of acknowledged batches whose futures are not all completed yet. */
  private final AtomicInteger undelivered = new AtomicInteger();

  /** The failure that stopped recording from a source; null if there is none. */
  private volatile @Nullable TallyringException broken;

  /**
   * @param onDelivered runs on the callback thread when it has completed all acknowledged futures
   */
  Results(
      Executor callbacks,
      ByteBudget budget,
      @Nullable Consumer<RecordFailure> onFailure,
      RecordingCounts counts,
      Runnable onDelivered) {
    this.onDelivered = onDelivered;
    this.callbacks = callbacks;
    this.budget = budget;
    this.onFailure = onFailure;
    this.counts = counts;
  }

  /**
   * Completes an acknowledged batch.
   *
   * @param duplicateRows the rows that were already counted
   * @param nanos the latency since its first increment was recorded
   */
  void succeed(Batch batch, BitSet duplicateRows, long nanos) {
    budget.release(batch.bytes);
    if (batch.timedOut) {
      return;
    }
    int duplicates = duplicateRows.stream().map(batch.columns::increments).sum();
    counts.applied(batch.columns.increments() - duplicates);
    counts.duplicate(duplicates);
    counts.duration(nanos);
    @Nullable CompletableFuture<RecordResult>[] futures = batch.futures;
    if (futures == null) {
      batch.settled.complete(null);
      return;
    }
    undelivered.incrementAndGet();
    callbacks.execute(
        () -> {
          for (int row = 0; row < futures.length; row++) {
            CompletableFuture<RecordResult> future = futures[row];
            if (future != null) {
              future.complete(
                  duplicateRows.get(row) ? RecordResult.DUPLICATE : RecordResult.APPLIED);
            }
          }
          batch.settled.complete(null);
          if (undelivered.decrementAndGet() == 0) {
            onDelivered.run();
          }
        });
  }

  /** Whether the callback thread is still completing futures. From any thread. */
  boolean isDelivering() {
    return undelivered.get() > 0;
  }

  /** Counts a duplicate that was skipped without being sent. */
  void countSkippedDuplicate() {
    counts.duplicate(1);
  }

  /** Stops recording from a source. The first cause is kept. */
  void stopSource(TallyringException cause) {
    if (broken == null) {
      broken = cause;
    }
  }

  @Nullable TallyringException broken() {
    return broken;
  }

  void fail(Batch batch, TallyringException cause) {
    budget.release(batch.bytes);
    if (!batch.timedOut) {
      failCallers(batch, row -> cause, row -> true);
    }
  }

  /**
   * Fails the callers of a batch that is still being retried. It stays in memory, so it keeps its
   * budget.
   */
  void timeOut(Batch batch, TallyringException cause) {
    failCallers(batch, row -> cause, row -> true);
    batch.timedOut = true;
    batch.futures = null;
  }

  /** Releases the budget of a batch that has no callers left to notify. */
  void release(Batch batch) {
    budget.release(batch.bytes);
  }

  /** Fails the invalid rows and removes them from the batch. */
  void failRows(Batch batch, Rejection rejection) {
    if (!batch.timedOut) {
      failCallers(batch, rejection::failure, rejection.invalidRows()::get);
    }
    @Nullable CompletableFuture<RecordResult>[] futures = batch.futures;
    if (futures != null) {
      int kept = 0;
      for (int row = 0; row < Math.min(futures.length, batch.columns.rows()); row++) {
        if (!rejection.invalidRows().get(row)) {
          futures[kept++] = futures[row];
        }
      }
      Arrays.fill(futures, kept, futures.length, null);
    }
    batch.columns = batch.columns.without(rejection.invalidRows());
  }

  /** Runs a task after all callbacks that are queued so far. */
  void afterCallbacks(Runnable task) {
    callbacks.execute(task);
  }

  private void failCallers(
      Batch batch, IntFunction<TallyringException> causes, IntPredicate isSelected) {
    Columns columns = batch.columns;
    @Nullable CompletableFuture<RecordResult>[] futures =
        batch.futures == null ? null : batch.futures.clone();
    int[] rows = IntStream.range(0, columns.rows()).filter(isSelected).toArray();
    if (rows.length == 0) {
      batch.settled.complete(null);
      return;
    }
    boolean all = rows.length == columns.rows();
    int failedIncrements = Arrays.stream(rows).map(columns::increments).sum();
    boolean definite = !causes.apply(rows[0]).isInDoubt();
    if (definite) {
      counts.failed(failedIncrements);
    } else {
      counts.inDoubt(failedIncrements);
    }
    callbacks.execute(
        () -> {
          List<Increment> increments = columns.toIncrements();
          int unreported = 0;
          for (int row : rows) {
            TallyringException cause = causes.apply(row);
            if (definite) {
              counts.refused(cause.reason(), columns.increments(row));
            }
            CompletableFuture<RecordResult> future =
                futures == null || row >= futures.length ? null : futures[row];
            if (future != null) {
              future.completeExceptionally(cause);
            } else if (onFailure == null) {
              unreported += columns.increments(row);
            } else {
              RecordFailure failure = new RecordFailure(increments.get(row), cause);
              for (int i = columns.increments(row); i > 0; i--) {
                notifyListener(onFailure, failure);
              }
            }
          }
          if (unreported > 0) {
            logger.warn(
                "{} increments were not recorded, the first is {}: {}. Set onFailure to handle"
                    + " each of them.",
                unreported,
                increments.get(rows[0]),
                causes.apply(rows[0]).getMessage());
          }
          if (all) {
            batch.settled.complete(null);
          }
        });
  }

  private static void notifyListener(Consumer<RecordFailure> listener, RecordFailure failure) {
    try {
      listener.accept(failure);
    } catch (RuntimeException | Error broken) {
      // For example a test's AssertionError. It must not propagate, because flush waits for the
      // rest of this task.
      logger.error("The onFailure listener failed on {}.", failure, broken);
    }
  }
}
