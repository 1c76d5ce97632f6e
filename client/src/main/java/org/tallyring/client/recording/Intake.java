package org.tallyring.client.recording;

import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.RecordResult;

/**
 * The caller's side of a lane: the batch of one range that is being built.
 *
 * <p>Callers hold the lock only to add a row. Sealed batches are handed over while it is held, so
 * that they arrive in the order in which they were built: the order of a key is kept. Thread-safe.
 */
final class Intake {

  /** What became of an increment. */
  enum Taken {
    /** It begins a batch, which the recorder must seal in time. */
    FIRST,
    /** It is the first row of its batch whose result is awaited; it may also begin the batch. */
    FIRST_AWAITED,
    /** It is another row of the batch. */
    ADDED,
    /** It repeats a row of the batch, and takes no room. */
    REPEATED
  }

  /** As many as a row can be. */
  private static final int MAX_REPEATS = 1_000_000;

  /** 2^64 / golden ratio. */
  private static final long HASH_SPREAD = 0x9E3779B97F4A7C15L;

  private final LongSupplier nanoTime;
  private final RowIndex index = new RowIndex();
  private final Consumer<Batch> sealed;
  private @Nullable Columns columns;
  private @Nullable CompletableFuture<RecordResult> @Nullable [] futures;
  private long bytes;
  private long begunAt;

  /** How many increments the sealed batches had. */
  private long sealedIncrements;

  /** The batch before: the next one will have about as many rows, and need not grow to that. */
  private int lastRows;

  private int lastRowBytes;
  private boolean closed;

  /** Whether the open batch has a future. The loop reads it for every range, without the lock. */
  private volatile boolean awaited;

  /**
   * @param nanoTime the loop's clock
   * @param sealed takes the batches, in order; must neither block nor call back
   */
  Intake(LongSupplier nanoTime, Consumer<Batch> sealed) {
    this.nanoTime = nanoTime;
    this.sealed = sealed;
  }

  /**
   * Adds an increment: to a row that is alike, if nobody asks for its result, or as another row.
   *
   * @param keyHash the key's hash
   * @param labels {@link Labels#NONE} for none
   * @param rowBytes what a row takes of the byte budget
   * @param place where it was read; null if nobody said
   * @throws IllegalStateException if the intake is closed; the increment was not added
   */
  synchronized Taken append(
      String metric,
      byte[] key,
      long keyHash,
      byte[] user,
      long delta,
      long time,
      byte @Nullable [] eventId,
      Labels labels,
      int rowBytes,
      @Nullable Place place,
      @Nullable CompletableFuture<RecordResult> future) {
    if (closed) {
      throw new IllegalStateException("client: closed (expected: open)");
    }
    boolean timed = time != Columns.UNTIMED;
    Columns open = columns;
    if (open != null && (open.isTimed() != timed || !open.goesOnWith(place))) {
      seal();
      open = null;
    }
    // Of a popular key there are as many rows as it has sets of labels: each is looked for apart.
    long rowHash = keyHash + labels.hashCode() * HASH_SPREAD;
    // A metric with a minimum rejects a merged row whole, and the client does not know which have
    // one.
    boolean canRepeat =
        delta > 0 && future == null && eventId == null && user.length == 0 && place == null;
    if (canRepeat && open != null && repeat(open, metric, key, rowHash, delta, time, labels)) {
      return Taken.REPEATED;
    }
    boolean begins = open == null;
    if (open == null) {
      open = new Columns(timed, lastRows, lastRowBytes);
      columns = open;
      begunAt = nanoTime.getAsLong();
    }
    if (canRepeat) {
      index.add(rowHash, open.rows());
    }
    int keyRow = labels.isEmpty() ? RowIndex.NONE : rowOfKey(open, key, keyHash);
    if (keyRow == RowIndex.NONE) {
      open.append(metric, key, 0, key.length, delta, time, eventId);
    } else {
      open.appendAgain(keyRow, metric, delta, time, eventId);
    }
    open.setUser(user, 0, user.length);
    open.setLabels(labels);
    if (place != null) {
      open.setPlace(place);
    }
    bytes += rowBytes;
    boolean firstAwaited = future != null && futures == null;
    if (future != null) {
      keep(future, open.rows() - 1);
    }
    if (open.rows() >= RecordingSettings.BATCH_ROWS
        || open.rowBytes() >= RecordingSettings.BATCH_KEY_BYTES) {
      seal();
      return Taken.ADDED;
    }
    if (firstAwaited) {
      awaited = true;
      return Taken.FIRST_AWAITED;
    }
    return begins ? Taken.FIRST : Taken.ADDED;
  }

  /**
   * The row that has a key, to be named in place of it. Of a popular key there is a row for each
   * set of labels; without labels there are few, and none is looked for.
   */
  private int rowOfKey(Columns open, byte[] key, long keyHash) {
    int row = index.find(keyHash, each -> open.ownsKey(each, key));
    if (row == RowIndex.NONE) {
      index.add(keyHash, open.rows());
    }
    return row;
  }

  private boolean repeat(
      Columns open, String metric, byte[] key, long rowHash, long delta, long time, Labels labels) {
    int row =
        index.find(
            rowHash,
            each -> open.isRow(each, metric, key, delta, time) && open.hasLabels(each, labels));
    if (row == RowIndex.NONE) {
      return false;
    }
    if (open.repeat(row) == MAX_REPEATS) {
      seal();
    }
    return true;
  }

  /** Hands over the batch being built, if there is one. */
  synchronized void seal() {
    Columns full = columns;
    if (full == null) {
      return;
    }
    sealed.accept(new Batch(full, futures, bytes, begunAt));
    sealedIncrements += full.increments();
    lastRows = full.rows();
    lastRowBytes = full.rowBytes();
    index.clear();
    columns = null;
    futures = null;
    awaited = false;
    bytes = 0;
  }

  /** Hands over the batch being built if it was begun at {@code time} or before. */
  synchronized void sealIfBegunBy(long time) {
    if (columns != null && begunAt - time <= 0) {
      seal();
    }
  }

  /** Whether a batch is being built. */
  synchronized boolean isBuilding() {
    return columns != null;
  }

  /** Whether a caller awaits the result of a row of the batch being built. */
  boolean isAwaited() {
    return awaited;
  }

  /** How many increments came in so far. */
  synchronized long increments() {
    return columns == null ? sealedIncrements : sealedIncrements + columns.increments();
  }

  /** Hands over what there is and takes no more. */
  synchronized void close() {
    closed = true;
    seal();
  }

  @SuppressWarnings({"unchecked", "rawtypes"})
  private void keep(CompletableFuture<RecordResult> future, int row) {
    @Nullable CompletableFuture<RecordResult>[] kept = futures;
    if (kept == null) {
      kept = new CompletableFuture[Math.max(16, row + 1)];
    } else if (row >= kept.length) {
      kept = Arrays.copyOf(kept, Math.max(kept.length * 2, row + 1));
    }
    kept[row] = future;
    futures = kept;
  }
}
