package org.tallyring.shardserver.engine.apply;

import com.google.common.math.LongMath;
import java.util.HashMap;
import java.util.Map;
import org.tallyring.proto.recording.QuotaDates;
import org.tallyring.proto.recording.QuotaResults;
import org.tallyring.proto.v1.Quota;
import org.tallyring.proto.v1.QuotaDecision;
import org.tallyring.proto.v1.RowResults;
import org.tallyring.proto.v1.Window;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.state.KeyActivity;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.history.Feature;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/**
 * Decides the quotas of one batch and reads the counts that it returns.
 *
 * <p>A quota is decided when its row is applied, where every earlier row has counted. So the
 * decision is exact, no batch waits for another, and a replay decides alike.
 */
final class RowDecisions {

  private static final Interval ALL_TIME = Interval.window(WindowLevel.ALL, 0);

  private final NamespaceCounts namespace;
  private final BatchColumns columns;
  private final long nowMillis;
  private final boolean strict;
  private final RowResults.Builder results;

  /** The periods of recent quotas. Most rows of a batch share one. */
  private final Map<Limit, QuotaPeriod> periods = new HashMap<>();

  private record Limit(int metricIndex, Window per, long lastMillis, String start, String end) {}

  /**
   * @param nowMillis the time of the rows that have quotas
   */
  RowDecisions(
      NamespaceCounts namespace, BatchColumns columns, long nowMillis, RowResults.Builder results) {
    this.namespace = namespace;
    this.columns = columns;
    this.nowMillis = nowMillis;
    this.results = results;
    this.strict = namespace.history().has(Feature.STRICT_QUOTAS);
  }

  /** Whether adding a row would take its key above a maximum. */
  boolean exceedsQuota(int row) {
    Quota quota = columns.quota(row);
    if (quota == null) {
      return false;
    }
    int slot = slot(row);
    for (Quota limit : QuotaResults.limits(quota)) {
      if (exceeds(row, limit, period(row, limit).usage(slot))) {
        return true;
      }
    }
    return false;
  }

  private boolean exceeds(int row, Quota limit, long usage) {
    return LongMath.saturatedAdd(usage, columns.amount(row)) > limit.getMaximum();
  }

  /** Records the result of a row, after it has counted or was skipped. */
  void finish(int row, boolean rejected) {
    Quota quota = columns.quota(row);
    if (quota == null) {
      results.addCounts(metric(row).reads().count(ALL_TIME, columns.key(row).toByteArray()));
      if (columns.hasQuotas()) {
        results.addResetTimesMillis(0);
      }
      return;
    }
    QuotaDecision.Builder decision = decide(row, quota, rejected && strict);
    results.addCounts(decision.getCounts(decision.getTightest()));
    results.addResetTimesMillis(decision.getResetTimesMillis(decision.getTightest()));
    if (rejected) {
      results.addRejectedRows(row);
    }
    boolean listsLimits = quota.getLimitsCount() > 0;
    if (listsLimits || decision.getRetryAfterMillis() != 0) {
      while (results.getDecisionsCount() < row) {
        results.addDecisions(QuotaDecision.getDefaultInstance());
      }
      results.addDecisions(listsLimits ? decision : decision.clearCounts().clearResetTimesMillis());
    }
  }

  /** Reads each limit, and keeps the key from expiring while one of them needs its counts. */
  private QuotaDecision.Builder decide(int row, Quota quota, boolean withRetryTime) {
    QuotaDecision.Builder decision = QuotaDecision.newBuilder();
    KeyActivity activity = namespace.activity();
    int slot = slot(row);
    long leastRemaining = Long.MAX_VALUE;
    for (Quota limit : QuotaResults.limits(quota)) {
      QuotaPeriod period = period(row, limit);
      long usage = period.usage(slot);
      long remaining = LongMath.saturatedSubtract(limit.getMaximum(), usage);
      long wait =
          withRetryTime && exceeds(row, limit, usage)
              ? period.waitMillis(slot, limit.getMaximum() - columns.amount(row))
              : 0;
      int longer = Long.compareUnsigned(wait, decision.getRetryAfterMillis());
      if (longer > 0 || (longer == 0 && remaining < leastRemaining)) {
        decision.setTightest(decision.getCountsCount()).setRetryAfterMillis(wait);
        leastRemaining = remaining;
      }
      decision.addCounts(usage).addResetTimesMillis(period.resetMillis(slot, usage));
      if (strict && activity != null && slot != KeyTable.NO_SLOT) {
        activity.note(slot, period.lastDay());
      }
    }
    return decision;
  }

  private QuotaPeriod period(int row, Quota quota) {
    return periods.computeIfAbsent(
        new Limit(
            columns.metricIndex(row),
            quota.getPer(),
            quota.getLastMillis(),
            quota.getStartDate(),
            quota.getEndDate()),
        limit -> {
          if (limit.lastMillis > 0 || limit.per == Window.WINDOW_WEEK) {
            metric(row).noteQuotaSpan(Math.max(1, limit.lastMillis));
          }
          QuotaPeriod period =
              new QuotaPeriod(metric(row), quota, nowMillis, namespace.history().format());
          if (QuotaDates.areIn(quota)) {
            metric(row).noteQuotaDates(period.lengthMillis());
          }
          return period;
        });
  }

  private MetricCounts metric(int row) {
    return namespace.metricTable().forWriting(columns.metric(columns.metricIndex(row)));
  }

  private int slot(int row) {
    return namespace.keys().slotOf(columns.bytes, columns.keyStart(row), columns.keyLength(row));
  }
}
