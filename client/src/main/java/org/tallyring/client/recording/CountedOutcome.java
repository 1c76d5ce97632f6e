package org.tallyring.client.recording;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.RecordResult;
import org.tallyring.client.TallyringException;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Quota;
import org.tallyring.proto.v1.RowCount;
import org.tallyring.proto.v1.RowResults;

/**
 * The future of a row that returns a count. The other methods are valid once it has completed.
 * Cancelling it keeps a row with a quota from being sent, unless it is in flight.
 */
public final class CountedOutcome extends CompletableFuture<RecordResult> {

  // Written before the future completes, which publishes them.
  private long count;
  private boolean hasCount;
  private long resetMillis;
  private boolean rejected;
  private int scale = -1;
  private long retryAfterMillis;
  private Quota limit = Quota.getDefaultInstance();

  /** Whether the loop completes it. The future of a quota has no callbacks of the application. */
  final boolean completesOnLoop;

  /** Set before the last check for a cancellation, so a caller that cancels too late sees it. */
  volatile boolean maybeSent;

  CountedOutcome(Row row) {
    completesOnLoop = row.quota() != null;
  }

  void set(RowResults results, int row, boolean isRejected, @Nullable RowQuota quota) {
    count = results.getCounts(row);
    hasCount = true;
    resetMillis = row < results.getResetTimesMillisCount() ? results.getResetTimesMillis(row) : 0;
    rejected = isRejected;
    if (quota != null) {
      boolean detailed = row < results.getDecisionsCount();
      retryAfterMillis = detailed ? results.getDecisions(row).getRetryAfterMillis() : 0;
      limit = quota.limits().get(detailed ? results.getDecisions(row).getTightest() : 0);
    }
  }

  /** The outcome of a row with a quota that no recorder sends. */
  public static CountedOutcome unsent(Row row) {
    return new CountedOutcome(row);
  }

  /** Completes an unsent row with the state of its quota. */
  public void complete(RowCount state, RowQuota quota) {
    count = state.getCount();
    hasCount = true;
    resetMillis = state.hasResetTime() ? ProtoTimes.millis(state.getResetTime()) : 0;
    scale = state.getScale();
    limit = quota.inMinorUnits(scale).limits().get(state.getTightest());
    complete(RecordResult.APPLIED);
  }

  /** The scale of the metric; -1 unless the response had it. */
  public int scale() {
    return scale;
  }

  /** The tightest limit of the row's quota, in minor units. */
  public Quota limit() {
    return limit;
  }

  /** How long until a rejected row would pass; -1 if never, and 0 if the shard did not say. */
  public long retryAfterMillis() {
    return retryAfterMillis;
  }

  /** False if the row was not sent, because it adds nothing. */
  public boolean hasCount() {
    return hasCount;
  }

  /** The key's count after the row, in minor units. */
  public long count() {
    return count;
  }

  /** When the count of the row's quota next falls; 0 if never. */
  public long resetMillis() {
    return resetMillis;
  }

  /** Whether the row's quota rejected it. The future's result is then meaningless. */
  public boolean isRejected() {
    return rejected;
  }

  static TallyringException abandoned() {
    return TallyringException.definite(
        ErrorReason.ERROR_REASON_DEADLINE, "not sent before the timeout of its quota");
  }
}
