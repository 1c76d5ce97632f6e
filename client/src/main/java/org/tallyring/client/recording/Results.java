package org.tallyring.client.recording;

import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.client.Increment;
import org.tallyring.client.RecordFailure;
import org.tallyring.client.RecordResult;
import org.tallyring.client.TallyringException;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RowResults;

/**
 * Reports the outcomes of increments to callers, and releases their byte budget.
 *
 * <p>Futures are completed on another thread, because their callbacks may block or record again,
 * which the loop must not do. Each is a separate task, so that a blocked callback holds up no other
 * future of its batch. The budget is released first, so that a callback that records cannot
 * deadlock. The loop itself completes the decision on a quota, which must not time out behind
 * unrelated callbacks.
 *
 * <p>Confined to the loop.
 */
final class Results {

  private static final Logger logger = LoggerFactory.getLogger(Results.class);

  private final Executor callbacks;
  private final ByteBudget budget;
  private final ObjIntConsumer<RecordFailure> onFailure;
  private final RecordingCounts counts;
  private final Runnable onDelivered;
  private final Runnable onUnknownMetric;

  /** The number of acknowledged batches whose futures are not all completed yet. */
  private final AtomicInteger undelivered = new AtomicInteger();

  /**
   * The sealed batches that are not released. A task that throws may have taken a batch out of its
   * lane, so the lanes cannot tell which are left.
   */
  private final Set<Batch> held = ConcurrentHashMap.newKeySet();

  /** The failure that stopped recording from a source; null if there is none. */
  private volatile @Nullable TallyringException broken;

  private boolean hasWaitedForRoom;

  /**
   * @param onDelivered runs on the callback thread when it has completed all acknowledged futures
   * @param onUnknownMetric runs when a shard rejects a metric
   */
  Results(
      Executor callbacks,
      ByteBudget budget,
      ObjIntConsumer<RecordFailure> onFailure,
      RecordingCounts counts,
      Runnable onDelivered,
      Runnable onUnknownMetric) {
    this.onUnknownMetric = onUnknownMetric;
    this.onDelivered = onDelivered;
    this.callbacks = callbacks;
    this.budget = budget;
    this.onFailure = onFailure;
    this.counts = counts;
  }

  /** Reports, once for all ranges, that a limit on keys holds up a source. */
  void waitForRoom(String limit) {
    if (!hasWaitedForRoom) {
      hasWaitedForRoom = true;
      logger.warn("Waiting until the deadline for room for new keys: {}", limit);
    }
  }

  /** Tracks a new batch until it is released. From any thread. */
  void hold(Batch batch) {
    held.add(batch);
  }

  /** Fails all batches, after the loop has stopped. */
  void failAll(TallyringException cause) {
    TallyringException inDoubt =
        TallyringException.inDoubt("sent, but " + cause.getMessage(), cause.getCause());
    held.forEach(batch -> fail(batch, batch.sentBefore ? inDoubt : cause));
  }

  /**
   * Completes an acknowledged batch.
   *
   * @param duplicateRows the rows that were already counted
   * @param rowResults the counts of the rows; null if the response has none
   * @param nanos the latency since its first increment was recorded
   */
  void succeed(Batch batch, BitSet duplicateRows, @Nullable RowResults rowResults, long nanos) {
    releaseBytes(batch);
    if (batch.timedOut) {
      release(batch);
      return;
    }
    // An increment has counted if any of its amounts has.
    for (int row = duplicateRows.length(); row > 0; row--) {
      if (batch.columns.isJoined(row) && !duplicateRows.get(row)) {
        duplicateRows.clear(row - 1);
      }
    }
    BitSet rejected = new BitSet();
    if (rowResults != null) {
      rowResults.getRejectedRowsList().forEach(rejected::set);
    }
    int duplicates = duplicateRows.stream().map(batch.columns::increments).sum();
    counts.applied(batch.columns.increments() - duplicates - rejected.cardinality());
    counts.duplicate(duplicates);
    counts.aboveMaximum(rejected.cardinality());
    counts.duration(nanos);
    @Nullable CompletableFuture<RecordResult>[] futures = batch.futures;
    if (futures != null) {
      deliver(batch.columns, futures, duplicateRows, rowResults, rejected);
    }
    release(batch);
    batch.settled.complete(null);
  }

  private void deliver(
      Columns columns,
      @Nullable CompletableFuture<RecordResult>[] futures,
      BitSet duplicateRows,
      @Nullable RowResults rowResults,
      BitSet rejected) {
    undelivered.incrementAndGet();
    for (int row = 0; row < futures.length; row++) {
      CompletableFuture<RecordResult> future = futures[row];
      if (future instanceof CountedOutcome counted) {
        if (rowResults == null || row >= rowResults.getCountsCount()) {
          TallyringException unknown =
              TallyringException.inDoubt(
                  "the range accepted the increment but returned no count. Read the count to continue");
          executor(future).execute(() -> counted.completeExceptionally(unknown));
          continue;
        }
        counted.set(rowResults, row, rejected.get(row), columns.quota(row));
      }
      if (future != null) {
        RecordResult result =
            duplicateRows.get(row) ? RecordResult.DUPLICATE : RecordResult.APPLIED;
        executor(future).execute(() -> future.complete(result));
      }
    }
    callbacks.execute(() -> {
      if (undelivered.decrementAndGet() == 0) {
        onDelivered.run();
      }
    });
  }

  private Executor executor(CompletableFuture<RecordResult> future) {
    return future instanceof CountedOutcome counted && counted.completesOnLoop
        ? Runnable::run
        : callbacks;
  }

  /** Whether the callback thread is still completing futures. From any thread. */
  boolean isDelivering() {
    return undelivered.get() > 0;
  }

  /**
   * Ends an increment that is not sent, because it is a duplicate or adds nothing. From any thread.
   */
  void skip(RecordResult result, @Nullable CompletableFuture<RecordResult> future) {
    counts.applied(result == RecordResult.APPLIED ? 1 : 0);
    counts.duplicate(result == RecordResult.APPLIED ? 0 : 1);
    if (future != null) {
      callbacks.execute(() -> future.complete(result));
    }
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
    releaseBytes(batch);
    if (!batch.timedOut) {
      failCallers(batch, row -> cause, row -> true);
    }
    release(batch);
  }

  /** Fails a row that never entered a batch. From any thread. */
  void fail(Backlog.Entry entry, TallyringException cause) {
    budget.release(entry.bytes());
    report(entry.row().toIncrement(), 1, entry.future(), cause);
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

  /** Releases a batch that has no callers left to notify. */
  void release(Batch batch) {
    releaseBytes(batch);
    held.remove(batch);
  }

  private void releaseBytes(Batch batch) {
    budget.release(batch.bytes);
    batch.bytes = 0;
  }

  /** Fails the invalid rows and removes them from the batch. */
  void failRows(Batch batch, Rejection ofRows) {
    Rejection rejection = ofRows.ofWholeIncrements(batch.columns);
    failRows(batch, rejection.invalidRows(), rejection::failure);
  }

  void failRows(Batch batch, BitSet rows, IntFunction<TallyringException> causes) {
    if (!batch.timedOut) {
      failCallers(batch, causes, rows::get);
    }
    @Nullable CompletableFuture<RecordResult>[] futures = batch.futures;
    if (futures != null) {
      int kept = 0;
      for (int row = 0; row < Math.min(futures.length, batch.columns.rows()); row++) {
        if (!rows.get(row)) {
          futures[kept++] = futures[row];
        }
      }
      Arrays.fill(futures, kept, futures.length, null);
    }
    batch.columns = batch.columns.without(rows);
    batch.reported.clear();
  }

  private void failCallers(
      Batch batch, IntFunction<TallyringException> causes, IntPredicate isSelected) {
    Columns columns = batch.columns;
    List<Row> rows = columns.toRows();
    @Nullable CompletableFuture<RecordResult>[] futures = batch.futures;
    int failedRows = 0;
    for (int row = 0; row < columns.rows(); row++) {
      if (isSelected.test(row) && !batch.reported.get(row)) {
        TallyringException cause = causes.apply(row);
        if (cause.reason() == ErrorReason.ERROR_REASON_METRIC_NOT_FOUND) {
          // Before the report, so that the caller's next increment uses the new definition.
          onUnknownMetric.run();
        }
        if (!columns.isJoined(row)) {
          report(
              rows.get(row).toIncrement(),
              columns.increments(row),
              futures == null || row >= futures.length ? null : futures[row],
              cause);
        }
        batch.reported.set(row);
        failedRows++;
      }
    }
    if (failedRows == columns.rows()) {
      batch.settled.complete(null);
    }
  }

  private void report(
      Increment increment,
      int count,
      @Nullable CompletableFuture<RecordResult> future,
      TallyringException cause) {
    if (cause.isInDoubt()) {
      counts.inDoubt(count);
    } else {
      counts.failed(count);
      counts.refused(cause.reason(), count);
    }
    if (future == null) {
      onFailure.accept(new RecordFailure(increment, cause), count);
    } else {
      executor(future).execute(() -> future.completeExceptionally(cause));
    }
  }
}
