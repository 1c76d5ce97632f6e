package org.tallyring.shardserver.engine.apply;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.recording.QuotaResults;
import org.tallyring.proto.v1.Quota;
import org.tallyring.proto.v1.RowCount;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.slot.CountQuality;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/** Reads the state of a key's quota as a decision would see it, and changes nothing. */
public final class QuotaReader {

  /** A key's count in a span, and its accuracy. */
  public record SpanCount(long count, CountQuality quality) {}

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
        QuotaPeriod period = new QuotaPeriod(metric, limit, nowMillis, StorageFormat.LATEST);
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
  public static SpanCount count(
      @Nullable MetricCounts metric, int slot, Quota span, long nowMillis) {
    return metric == null || slot == KeyTable.NO_SLOT
        ? new SpanCount(0, CountQuality.EXACT)
        : new QuotaPeriod(metric, span, nowMillis, StorageFormat.LATEST).sum(slot);
  }

  /**
   * Whether a valid quota needs buckets that expired before their retention was raised. Those that
   * a wrong clock has expired are an exception, so that a repair of the time stops no limiter.
   */
  public static boolean needsExpired(NamespaceCounts namespace, Quota quota, long nowMillis) {
    BucketWidth width = BucketWidth.MINUTE.in(namespace.calendar());
    for (Quota limit : QuotaResults.limits(quota)) {
      Interval buckets = QuotaPeriod.buckets(limit, width, nowMillis);
      long start = buckets.startMillis();
      // Whole months are read from their own buckets, which never expire.
      if (width.start(WindowLevel.MONTH, start) == start && buckets.level() == WindowLevel.DAY) {
        start = width.start(WindowLevel.MONTH, buckets.endMillis());
      }
      if (start < namespace.retention().edges().of(buckets.level())
          && buckets.startMillis() > namespace.history().time().returnedToMillis()) {
        return true;
      }
    }
    return false;
  }

  /** Whether a key TTL that is counted from a day would start before a quota's periods end. */
  public static boolean outlasts(int day, BucketWidth width, Quota quota, long nowMillis) {
    return QuotaResults.limits(quota).stream()
        .anyMatch(limit ->
            QuotaPeriod.lastDay(QuotaPeriod.buckets(limit, width, nowMillis), limit.getLastMillis())
                > day);
  }
}
