package org.tallyring.files;

import org.jspecify.annotations.Nullable;
import org.tallyring.mapping.InputRow;

/** Records the rows of an import. Not thread-safe. */
interface IncrementSink {

  /**
   * The outcome of the rows that were not rejected.
   *
   * @param applied rows that were newly counted
   * @param duplicate rows that were already counted
   * @param unfinished rows that are in doubt or were never sent
   * @param failure the reason for unfinished rows; null if there are none
   * @param replaced whether the reason is that a snapshot replaced the counts, so that earlier rows
   *     may no longer count
   */
  record Outcome(
      long applied, long duplicate, long unfinished, @Nullable String failure, boolean replaced) {}

  /** Receives the rows that the cluster rejected. Called from any thread; must not block. */
  interface RejectionListener {
    /**
     * Reports a row that is not counted, and that a retry would not count either.
     *
     * @param where {@code file:line}, or a description of the increment if the line is unknown
     */
    void rejected(String where, String reason);
  }

  /**
   * Submits a row. Blocks while too many are in flight.
   *
   * @param position null if the cluster does not remember the file
   * @return false if the sink has aborted and accepts no more rows
   */
  boolean record(InputRow row, LogPositions.@Nullable Position position);

  /** Waits until every row has an outcome, or the sink has aborted. */
  Outcome finish();
}
