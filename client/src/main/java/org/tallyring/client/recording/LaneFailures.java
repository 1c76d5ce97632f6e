package org.tallyring.client.recording;

import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.TallyringException;
import org.tallyring.proto.v1.ErrorReason;

/**
 * Fails the batches of a lane that cannot be delivered. Confined to the loop.
 *
 * <p>At its deadline, a batch without a sequence number is removed and fails definitely. A numbered
 * batch must stay. Removing it would leave a gap that blocks the range, and reusing its number
 * could lose the next batch. A new session would end deduplication for the later batches, whose old
 * attempts could still be applied in the old session. So it is reported as in doubt, and is retried
 * until its number is settled or the client is closed.
 */
final class LaneFailures {

  private final int rangeId;
  private final NumberedBatches batches;
  private final Results results;

  /**
   * The failure of all further batches; null while the lane accepts them. If a later batch of a
   * source overtook a failed one, the range would treat the failed rows as duplicates when they are
   * reread.
   */
  private @Nullable TallyringException stopped;

  LaneFailures(int rangeId, NumberedBatches batches, Results results) {
    this.rangeId = rangeId;
    this.batches = batches;
    this.results = results;
  }

  /** Stops a source, whose later rows would make the ranges skip those that a restore has lost. */
  static TallyringException restored() {
    return TallyringException.definite(
        ErrorReason.ERROR_REASON_SNAPSHOT_CONFLICT,
        "the cluster was replaced or restored. Reread the source with a new recorder");
  }

  /** Fails a new batch if the lane is closed or its source has failed, and returns whether so. */
  boolean rejectIfStopped(Batch batch) {
    if (stopped != null) {
      results.fail(batch, stopped);
    }
    return stopped != null;
  }

  /** Fails a removed batch. If it is from a source, the queued batches fail too. */
  void fail(Batch batch, TallyringException cause) {
    if (batch.columns.hasSourcePositions()) {
      // First, because failing the batch releases a flush, which must see that the source stopped.
      results.stopSource(cause);
      results.fail(batch, cause);
      stop(cause);
    } else {
      results.fail(batch, cause);
    }
  }

  void stopSource(TallyringException cause) {
    results.stopSource(cause);
    stop(cause);
  }

  /**
   * Fails the batches that were started at or before a time.
   *
   * @param limit completes "not sent" in the error message
   */
  void expire(long startedBy, String limit) {
    for (Batch batch : batches.sent()) {
      if (!batch.timedOut && batch.startedAt - startedBy <= 0) {
        TallyringException timeout =
            TallyringException.inDoubt("sent, but no definite response arrived " + limit);
        if (batch.columns.hasSourcePositions()) {
          results.stopSource(timeout);
        }
        results.timeOut(batch, timeout);
      }
    }
    while (batches.hasUnsent() && batches.unsent().element().startedAt - startedBy <= 0) {
      fail(
          batches.unsent().remove(),
          TallyringException.definite(
              ErrorReason.ERROR_REASON_DEADLINE,
              "not sent "
                  + limit
                  + ", because range "
                  + rangeId
                  + " accepted no writes. Check the cluster with tally shards"));
    }
  }

  /**
   * Drops the next unsent rows if their callers have stopped waiting for their quotas. After an
   * outage they would use up the quotas of later calls.
   */
  void dropAbandoned() {
    while (batches.hasUnsent()) {
      Batch next = batches.unsent().element();
      BitSet rows = next.abandonedRows(/* sending= */ false);
      if (rows.isEmpty()) {
        return;
      }
      results.failRows(next, rows, row -> CountedOutcome.abandoned());
      if (next.columns.rows() == 0) {
        results.release(batches.unsent().remove());
      }
    }
  }

  /**
   * Starts a new session after the range has expired this one or lost acknowledged batches. Batches
   * in doubt fail, because they can no longer be deduplicated. The others are resent.
   */
  void abandonSession(String reason) {
    // Source positions deduplicate a batch in any session, so such a batch can be resent.
    for (Batch lost :
        batches.abandonSession(batch -> batch.inDoubt && !batch.columns.hasSourcePositions())) {
      results.fail(
          lost,
          TallyringException.inDoubt(
              "the outcome is unknown, and the range can no longer deduplicate a retry: "
                  + reason));
    }
  }

  /**
   * Fails the batches that a backup of a replaced cluster may hold, and removes and returns the
   * rest.
   */
  List<Batch> abandonCluster() {
    batches.sent().forEach(Batch::markAttemptLost);
    for (Batch lost : batches.abandonSession(batch -> batch.inDoubt)) {
      results.fail(
          lost, TallyringException.inDoubt("the cluster was replaced before the response arrived"));
    }
    List<Batch> rest = List.copyOf(batches.unsent());
    batches.clear();
    return rest;
  }

  /** Fails the remaining batches and all further ones. */
  void close() {
    for (Batch batch : batches.sent()) {
      results.fail(
          batch, TallyringException.inDoubt("the client was closed before the response arrived"));
    }
    stop(
        TallyringException.definite(
            ErrorReason.ERROR_REASON_NOT_READY, "not sent before the client was closed"));
    batches.clear();
  }

  private void stop(TallyringException cause) {
    stopped = cause;
    batches.unsent().forEach(batch -> results.fail(batch, cause));
    batches.unsent().clear();
  }
}
