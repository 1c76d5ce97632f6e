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
 * Tells callers how their increments ended, and gives back the room they took.
 *
 * <p>What callers hang on a future, and their listener, runs on a thread of its own: it may take
 * its time and may record again, neither of which the loop could afford. Room is given back before
 * that, so a listener that waits for room does not wait for itself.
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

  /** Why increments that were read at places cannot be sent any more; null while they can. */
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
   * The batch counts.
   *
   * @param duplicateRows the rows that counted before
   * @param nanos how long ago its first increment was recorded
   */
  void succeed(Batch batch, BitSet duplicateRows, long nanos) {
    budget.release(batch.bytes);
    if (batch.givenUp) {
      return;
    }
    int repeated = duplicateRows.stream().map(batch.columns::increments).sum();
    counts.applied(batch.columns.increments() - repeated);
    counts.duplicate(repeated);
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

  /** An increment counted before, and was not sent. */
  void noteCounted() {
    counts.duplicate(1);
  }

  /** Increments that were read at places cannot be sent any more. */
  void breakOff(TallyringException cause) {
    if (broken == null) {
      broken = cause;
    }
  }

  /** Why they cannot; null if they can. */
  @Nullable TallyringException broken() {
    return broken;
  }

  /** The batch has ended without success. */
  void fail(Batch batch, TallyringException cause) {
    budget.release(batch.bytes);
    if (!batch.givenUp) {
      failCallers(batch, row -> cause, row -> true);
    }
  }

  /**
   * The callers wait no longer, but the batch goes on. It keeps its room, as it keeps its memory.
   */
  void giveUp(Batch batch, TallyringException cause) {
    failCallers(batch, row -> cause, row -> true);
    batch.givenUp = true;
    batch.futures = null;
  }

  /** Nobody waits for the batch any more and it is over. */
  void release(Batch batch) {
    budget.release(batch.bytes);
  }

  /** Some rows have failed: they leave the batch. */
  void failRows(Batch batch, Refusal refusal) {
    if (!batch.givenUp) {
      failCallers(batch, refusal::failure, refusal.invalidRows()::get);
    }
    @Nullable CompletableFuture<RecordResult>[] futures = batch.futures;
    if (futures != null) {
      int kept = 0;
      for (int row = 0; row < Math.min(futures.length, batch.columns.rows()); row++) {
        if (!refusal.invalidRows().get(row)) {
          futures[kept++] = futures[row];
        }
      }
      Arrays.fill(futures, kept, futures.length, null);
    }
    batch.columns = batch.columns.without(refusal.invalidRows());
  }

  /** Runs a task when everything said so far has reached those it was said to. */
  void whenHeard(Runnable task) {
    callbacks.execute(task);
  }

  private void failCallers(
      Batch batch, IntFunction<TallyringException> causes, IntPredicate isMeant) {
    Columns columns = batch.columns;
    @Nullable CompletableFuture<RecordResult>[] futures =
        batch.futures == null ? null : batch.futures.clone();
    int[] rows = IntStream.range(0, columns.rows()).filter(isMeant).toArray();
    if (rows.length == 0) {
      batch.settled.complete(null);
      return;
    }
    boolean all = rows.length == columns.rows();
    int lost = Arrays.stream(rows).map(columns::increments).sum();
    boolean definite = !causes.apply(rows[0]).isInDoubt();
    if (definite) {
      counts.failed(lost);
    } else {
      counts.inDoubt(lost);
    }
    callbacks.execute(
        () -> {
          List<Increment> increments = columns.examples();
          int unheard = 0;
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
              unheard += columns.increments(row);
            } else {
              RecordFailure failure = new RecordFailure(increments.get(row), cause);
              for (int i = columns.increments(row); i > 0; i--) {
                notifyListener(onFailure, failure);
              }
            }
          }
          if (unheard > 0) {
            logger.warn(
                "{} increments were not recorded, the first is {}: {}. Set onFailure to handle"
                    + " each of them.",
                unheard,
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
      // An assertion of a test, for instance. Whoever flushes waits for what comes after this.
      logger.error("The onFailure listener failed on {}.", failure, broken);
    }
  }
}
