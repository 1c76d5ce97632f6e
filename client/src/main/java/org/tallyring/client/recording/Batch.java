package org.tallyring.client.recording;

import java.util.BitSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.RecordResult;

/** A sealed batch and its delivery state. Confined to the loop. */
final class Batch {

  /** Completes when every row has a definite result or has failed. */
  final CompletableFuture<Void> settled = new CompletableFuture<>();

  /** When its oldest row was recorded, by the loop's clock. */
  final long startedAt;

  Columns columns;

  /** Each row's future, or null for a row without one; null if no row has one. */
  @Nullable CompletableFuture<RecordResult> @Nullable [] futures;

  /** The bytes that it holds in the {@link ByteBudget}. */
  long bytes;

  /**
   * Its sequence number in the lane's producer session; valid only while it is in the sent queue.
   */
  long sequence;

  /** When it was first sent with that sequence number. */
  long firstSentAt;

  /** The stream of the attempt in flight; null if there is none. */
  @Nullable ShardStream pendingOn;

  /** When that attempt was sent. */
  long pendingSince;

  /** For {@link ValueOrder}: the age of the latest attempt. */
  long latestAgeMillis;

  /** The lowest age of the attempts that may count. */
  long lowestAgeMillis;

  /** Whether the latest attempt was sent while the lane had nothing else in flight. */
  boolean leading;

  /** Why the latest attempt was rejected; null if it was not. */
  @Nullable Rejection rejection;

  /** Whether it was ever sent, with any sequence number. */
  boolean sentBefore;

  /** Whether an attempt with the current sequence number ended without a definite response. */
  boolean inDoubt;

  /** Whether it was reported as in doubt. Its sequence number must still be settled. */
  boolean timedOut;

  /** The rows whose failure was reported, so that a task that throws causes no second report. */
  final BitSet reported = new BitSet(0);

  Batch(
      Columns columns,
      @Nullable CompletableFuture<RecordResult> @Nullable [] futures,
      long bytes,
      long startedAt) {
    this.columns = columns;
    this.futures = futures;
    this.bytes = bytes;
    this.startedAt = startedAt;
  }

  /**
   * The rows with quotas whose callers no longer wait.
   *
   * @param sending whether the batch is sent now, if there are none
   */
  BitSet abandonedRows(boolean sending) {
    BitSet rows = new BitSet();
    for (int row = 0; columns.hasQuotas() && futures != null && row < columns.rows(); row++) {
      if (futures[row] instanceof CountedOutcome outcome) {
        if (sending) {
          outcome.maybeSent = true;
        }
        rows.set(row, outcome.isCancelled());
      }
    }
    return rows;
  }

  /** Ends the attempt in flight, if any, which leaves the batch in doubt. */
  void markAttemptLost() {
    if (pendingOn != null) {
      pendingOn = null;
      inDoubt = true;
    }
  }

  /** Resets the attempt state to that of an unsent batch. */
  void resetAttempts() {
    pendingOn = null;
    rejection = null;
    inDoubt = false;
  }

  /** The value of {@code age_millis} for an attempt; 0 if it does not apply or is negligible. */
  long ageMillis(long now) {
    long age = now - startedAt;
    return columns.isTimed() || age < RecordingSettings.TIME_PRECISION.toNanos()
        ? 0
        : Math.min(TimeUnit.NANOSECONDS.toMillis(age), Integer.MAX_VALUE);
  }
}
