package org.tallyring.proto.recording;

import com.google.common.math.LongMath;
import java.util.List;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.Quota;
import org.tallyring.proto.v1.QuotaDecision;
import org.tallyring.proto.v1.RowCount;
import org.tallyring.proto.v1.RowResults;

/** Reads the result of a row's quota from the columns that its range returns. */
public final class QuotaResults {
  /** The retry time of a delta that never passes. Unsigned, it is longer than any other. */
  public static final long NEVER = -1;

  private QuotaResults() {}

  /** The limits that a quota lists, or else the quota itself. */
  public static List<Quota> limits(Quota quota) {
    return quota.getLimitsCount() == 0 ? List.of(quota) : quota.getLimitsList();
  }

  /** The result of a row, without the scale and the warning. */
  public static RowCount.Builder count(Quota quota, RowResults results, int row) {
    QuotaDecision decision =
        row < results.getDecisionsCount()
            ? results.getDecisions(row)
            : QuotaDecision.getDefaultInstance();
    Quota tightest = limits(quota).get(decision.getTightest());
    RowCount.Builder count =
        state(tightest, results.getCounts(row), results.getResetTimesMillis(row));
    for (int i = 0; i < decision.getCountsCount(); i++) {
      count.addLimits(
          state(quota.getLimits(i), decision.getCounts(i), decision.getResetTimesMillis(i)));
    }
    return count
        .setTightest(decision.getTightest())
        .setRetryAfterMillis(decision.getRetryAfterMillis());
  }

  /** The state of one limit; {@code resetMillis} is 0 for never. */
  public static RowCount.Builder state(Quota limit, long count, long resetMillis) {
    long remaining = Math.max(0, LongMath.saturatedSubtract(limit.getMaximum(), count));
    RowCount.Builder state = RowCount.newBuilder().setCount(count).setRemaining(remaining);
    return resetMillis == 0 ? state : state.setResetTime(ProtoTimes.timestamp(resetMillis));
  }
}
