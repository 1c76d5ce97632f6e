package org.tallyring.client.recording;

import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.RecordResult;

/**
 * The caller side of a lane: builds the open batch of one range.
 *
 * <p>Callers hold the lock only to add a row. Sealed batches are handed over under the lock, so
 * they arrive in order, which preserves the order of each key's increments. Thread-safe.
 */
final class Intake {

  /** How an increment was added. */
  enum AppendResult {
    /** It starts a batch, so the recorder must arm the linger timer. */
    FIRST,
    /** It is the first row of its batch whose result is awaited; it may also start the batch. */
    FIRST_AWAITED,
    /** It is a further row of the batch. */
    ADDED,
    /** It was merged into an earlier row, and uses none of the byte budget. */
    REPEATED
  }

  /** Sentinel for the time of a row that is being recorded now. It saves reading the clock. */
  static final long NOW = Long.MIN_VALUE;

  /** The maximum number of increments in one row. */
  private static final int MAX_REPEATS = 1_000_000;

  /** 2^64 / golden ratio. */
  private static final long HASH_SPREAD = 0x9E3779B97F4A7C15L;

  private final LongSupplier nanoTime;
  private final RowIndex index = new RowIndex();
  private final Consumer<Batch> sealed;
  private volatile @Nullable Columns columns;
  private @Nullable CompletableFuture<RecordResult> @Nullable [] futures;
  private long bytes;
  private long startedAt;

  /** Whether the open batch was started by a row from the {@link Backlog}. */
  private boolean backdated;

  /** The number of increments added so far, except those from the backlog. */
  private long increments;

  /** The size of the previous batch, which presizes the next one. */
  private int lastRows;

  private int lastRowBytes;
  private boolean closed;

  /** Whether the open batch has a future. The loop reads it for every range, without the lock. */
  private volatile boolean awaited;

  /**
   * @param nanoTime the loop's clock
   * @param sealed receives the batches in order; must neither block nor call back
   */
  Intake(LongSupplier nanoTime, Consumer<Batch> sealed) {
    this.nanoTime = nanoTime;
    this.sealed = sealed;
  }

  /**
   * Adds an increment. A fire-and-forget increment may be merged into an earlier row.
   *
   * @param rowBytes the row's share of the byte budget
   * @param location its source position; null if it is not from a source
   * @param recordedAt when a row from the backlog was recorded; otherwise {@link #NOW}
   * @throws IllegalStateException if the intake is closed; the increment was not added
   */
  synchronized AppendResult append(
      Row row,
      long keyHash,
      int rowBytes,
      @Nullable SourceLocation location,
      @Nullable CompletableFuture<RecordResult> future,
      long recordedAt) {
    if (closed) {
      throw new IllegalStateException("client: closed (expected: open)");
    }
    if (recordedAt == NOW) {
      increments++;
    }
    boolean timed = row.time() != Row.UNTIMED;
    Columns open = columns;
    if (open != null
        && (open.isTimed() != timed
            || open.hasQuotas() != (row.quota() != null)
            || !open.canAppend(location)
            || open.conflictsWith(row)
            || !fitsAge(recordedAt))) {
      seal();
      open = null;
    }
    // A hot key has one row per metric and label set, so both are part of the hash.
    long rowHash = keyHash + (row.labels().hashCode() ^ row.metric().hashCode()) * HASH_SPREAD;
    // A metric with a minimum rejects a merged row whole, and the client does not know which have
    // one.
    boolean canMerge =
        (row.kind() == Row.Kind.DELTA ? row.delta() > 0 : row.kind() != Row.Kind.VALUE)
            && row.next() == null
            && future == null
            && row.eventId() == null
            && row.user().length == 0
            && location == null;
    if (canMerge && open != null && repeat(open, row, rowHash)) {
      return AppendResult.REPEATED;
    }
    boolean startsBatch = open == null;
    if (open == null) {
      open = new Columns(timed, lastRows, lastRowBytes);
      columns = open;
      backdated = recordedAt != NOW;
      startedAt = backdated ? recordedAt : nanoTime.getAsLong();
    }
    if (canMerge && row.kind().isValue()) {
      // Only the best row matters, and rising values would otherwise form one long probe sequence.
      index.replace(rowHash, open.rows());
    } else if (canMerge) {
      index.add(rowHash, open.rows());
    }
    int firstRow = open.rows();
    for (Row amount = row; amount != null; amount = amount.next()) {
      addRow(open, amount, keyHash, location);
      if (open.rows() - 1 > firstRow) {
        open.join();
      }
    }
    bytes += rowBytes;
    boolean firstAwaited = future != null && futures == null;
    if (future != null) {
      storeFuture(future, firstRow);
      if (future instanceof CountedOutcome) {
        open.returnCounts();
      }
    }
    if (open.rows() >= RecordingSettings.BATCH_ROWS
        || open.rowBytes() >= RecordingSettings.BATCH_KEY_BYTES) {
      seal();
      return AppendResult.ADDED;
    }
    if (firstAwaited) {
      awaited = true;
      return AppendResult.FIRST_AWAITED;
    }
    return startsBatch ? AppendResult.FIRST : AppendResult.ADDED;
  }

  private void addRow(Columns open, Row row, long keyHash, @Nullable SourceLocation location) {
    int keyRow = row.labels().isEmpty() ? RowIndex.NONE : rowOfKey(open, row.key(), keyHash);
    if (keyRow == RowIndex.NONE) {
      open.append(
          row.metric(), row.key(), 0, row.key().length, row.delta(), row.time(), row.eventId());
    } else {
      open.appendWithSharedKey(keyRow, row.metric(), row.delta(), row.time(), row.eventId());
    }
    open.complete(row);
    if (location != null) {
      open.setLocation(location);
    }
  }

  /** Whether the open batch has the age of a row. For current rows, the linger timer ensures it. */
  private boolean fitsAge(long recordedAt) {
    return recordedAt == NOW
        ? !backdated
        : backdated && recordedAt - startedAt < RecordingSettings.TIME_PRECISION.toNanos();
  }

  /**
   * Finds the row that stores a key, so that a new row can share it; otherwise indexes the new row.
   * Used only for rows with labels, because a hot key has one row per label set.
   */
  private int rowOfKey(Columns open, byte[] key, long keyHash) {
    int row = index.find(keyHash, each -> open.ownsKey(each, key));
    if (row == RowIndex.NONE) {
      index.add(keyHash, open.rows());
    }
    return row;
  }

  private boolean repeat(Columns open, Row row, long rowHash) {
    int same =
        index.find(rowHash, each -> open.covers(each, row) && open.hasLabels(each, row.labels()));
    if (same == RowIndex.NONE) {
      return false;
    }
    if (open.repeat(same) == MAX_REPEATS) {
      seal();
    }
    return true;
  }

  /** Seals and hands over the open batch, if there is one. */
  synchronized void seal() {
    Columns full = columns;
    if (full == null) {
      return;
    }
    sealed.accept(new Batch(full, futures, bytes, startedAt));

    lastRows = full.rows();
    lastRowBytes = full.rowBytes();
    index.clear();
    columns = null;
    futures = null;
    awaited = false;
    bytes = 0;
  }

  /** Whether there is an open batch that was started at or before {@code time}. */
  synchronized boolean isStartedBy(long time) {
    return columns != null && startedAt - time <= 0;
  }

  /** Seals the open batch if it was started at or before {@code time}. */
  synchronized void sealIfStartedBy(long time) {
    if (isStartedBy(time)) {
      seal();
    }
  }

  /**
   * As {@link #sealIfStartedBy}, but only for rows without an event time.
   *
   * @param overhead the bytes that the batch then holds in the budget, in addition to its rows
   * @return whether a batch was sealed
   */
  synchronized boolean sealUntimedIfStartedBy(long time, int overhead) {
    if (columns == null || columns.isTimed() || !isStartedBy(time)) {
      return false;
    }
    bytes += overhead;
    seal();
    return true;
  }

  /** Whether a batch is open. */
  boolean isBuilding() {
    return columns != null;
  }

  /** Whether a caller awaits the result of a row in the open batch. */
  boolean isAwaited() {
    return awaited;
  }

  synchronized long increments() {
    return increments;
  }

  /** Seals the open batch and rejects further increments. */
  synchronized void close() {
    closed = true;
    seal();
  }

  @SuppressWarnings({"unchecked", "rawtypes"})
  private void storeFuture(CompletableFuture<RecordResult> future, int row) {
    @Nullable CompletableFuture<RecordResult>[] array = futures;
    if (array == null) {
      array = new CompletableFuture[Math.max(16, row + 1)];
    } else if (row >= array.length) {
      array = Arrays.copyOf(array, Math.max(array.length * 2, row + 1));
    }
    array[row] = future;
    futures = array;
  }
}
