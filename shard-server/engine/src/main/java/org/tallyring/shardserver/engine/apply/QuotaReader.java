package org.tallyring.shardserver.engine.apply;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.recording.QuotaResults;
import org.tallyring.proto.v1.Quota;
import org.tallyring.proto.v1.RowCount;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.topology.window.BucketWidth;

/** Reads the state of a key's quota as a decision would see it, and changes nothing. */
public final class QuotaReader {

  private QuotaReader() {}

  /**
   * Returns the limit with the least remaining, and all limits if the quota lists them.
   *
   * @param metric null if the range has never counted it
   */
  public static RowCount read(
      @Nullable MetricCounts metric, BucketWidth width, int slot, Quota quota, long nowMillis) {
    List<RowCount> states = new ArrayList<>();
    int tightest = 0;
    for (Quota limit : QuotaResults.limits(quota)) {
      long usage = 0;
      long reset = QuotaPeriod.endMillis(limit, width, nowMillis);
      if (metric != null) {
        QuotaPeriod period = new QuotaPeriod(metric, limit, nowMillis, /* strict= */ true);
        usage = period.usage(slot);
        reset = period.resetMillis(slot, usage);
      }
      RowCount state = QuotaResults.state(limit, usage, reset).build();
      states.add(state);
      tightest =
          state.getRemaining() < states.get(tightest).getRemaining() ? states.size() - 1 : tightest;
    }
    return states.get(tightest).toBuilder()
        .setTightest(tightest)
        .addAllLimits(quota.getLimitsCount() > 0 ? states : List.of())
        .build();
  }

  /** A key's count in the span of a limit. */
  public static long count(@Nullable MetricCounts metric, int slot, Quota span, long nowMillis) {
    return metric == null || slot == KeyTable.NO_SLOT
        ? 0
        : new QuotaPeriod(metric, span, nowMillis, /* strict= */ true).sum(slot);
  }
}
