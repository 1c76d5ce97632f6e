package org.tallyring.shardserver.engine.query;

import java.util.Map;
import java.util.OptionalLong;
import org.tallyring.shardserver.engine.counts.CountOverflowException;
import org.tallyring.shardserver.engine.counts.KeysNotHeldException;
import org.tallyring.shardserver.engine.counts.TotalCount;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.state.Breakdown;
import org.tallyring.shardserver.engine.state.CountsVersion;
import org.tallyring.shardserver.engine.state.EngineState;
import org.tallyring.shardserver.engine.state.IntervalCounts;
import org.tallyring.shardserver.engine.state.LabelledCounts;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.topology.window.Interval;

/**
 * The rankings of a range that are more than the best keys by one count, and the totals that stand
 * beside rankings. Reads only, and only on the range's writer.
 */
public final class RankingReads {

  private final EngineState state;

  public RankingReads(EngineState state) {
    this.state = state;
  }

  /**
   * The best keys by a criterion.
   *
   * @throws ScoreOverflowException if a score leaves 64 bits of millionths
   * @throws KeysNotHeldException if the ranked metric, or one of a condition or the score, counts
   *     heavy hitters
   */
  public CriterionRanking best(
      long namespaceUid, String metric, Interval interval, Criterion criterion, int k) {
    NamespaceCounts namespace = state.held(namespaceUid);
    return namespace == null
        ? CriterionRanking.EMPTY
        : new CriterionScan(
                namespace, IntervalCounts.of(namespace, metric, interval, criterion.labels()), k)
            .by(criterion, interval);
  }

  /**
   * The keys that grow most.
   *
   * @throws KeysNotHeldException if the metric counts heavy hitters
   */
  public CriterionRanking growing(
      long namespaceUid, String metric, Interval interval, Growth growth, int k) {
    NamespaceCounts namespace = state.held(namespaceUid);
    return namespace == null
        ? CriterionRanking.EMPTY
        : new CriterionScan(namespace, IntervalCounts.of(namespace, metric, interval), k)
            .by(growth, metric, interval);
  }

  /**
   * The sum of the counts of all keys in an interval; empty if it does not fit in 64 bits or the
   * metric's strategy has none.
   */
  public OptionalLong total(long namespaceUid, String metric, Interval interval) {
    MetricCounts counts = state.metric(namespaceUid, metric);
    return counts == null ? OptionalLong.of(0) : counts.total(interval);
  }

  /** The same of those increments alone that have some values of labels. */
  public OptionalLong total(
      long namespaceUid, String metric, Interval interval, Map<String, String> labels) {
    if (labels.isEmpty()) {
      return total(namespaceUid, metric, interval);
    }
    NamespaceCounts namespace = state.held(namespaceUid);
    LabelledCounts labelled = namespace == null ? null : namespace.labelled(metric);
    TotalCount total = new TotalCount();
    if (labelled != null) {
      labelled.byKey(interval, labels).forEach(Long.MIN_VALUE, total);
    }
    return total.sum();
  }

  /**
   * How the counts of an interval spread over the values of a label.
   *
   * @param by the label; empty to tell no values apart
   * @param where the values of labels that increments must have to count
   * @param key the key; empty for all
   * @throws CountOverflowException if the total does not fit in 64 bits
   */
  public Breakdown breakdown(
      long namespaceUid,
      String metric,
      Interval interval,
      String by,
      Map<String, String> where,
      byte[] key) {
    NamespaceCounts namespace = state.held(namespaceUid);
    MetricCounts counts = namespace == null ? null : namespace.metric(metric);
    if (namespace == null || counts == null) {
      return Breakdown.EMPTY;
    }
    int slot = key.length == 0 ? LabelledCounts.ALL_KEYS : namespace.keys().slotOf(key);
    if (slot == KeyTable.NO_SLOT) {
      return Breakdown.EMPTY;
    }
    LabelledCounts labelled = namespace.labelled(metric);
    return labelled == null
        ? new Breakdown(Map.of(), LabelledCounts.total(counts, interval, slot))
        : labelled.breakdown(interval, by, where, slot);
  }

  /**
   * The start of the latest window before an interval, of its level, that is kept and in which
   * anything was counted; empty if there is none.
   */
  public OptionalLong previousWindow(long namespaceUid, String metric, Interval interval) {
    MetricCounts counts = state.metric(namespaceUid, metric);
    return counts == null ? OptionalLong.empty() : counts.previousWindow(interval);
  }

  /** What tells the present counts of an interval from those that a view shows. */
  public CountsVersion state(long namespaceUid, String metric, Interval interval) {
    return IntervalCounts.state(state.metric(namespaceUid, metric), interval);
  }

  /**
   * Begins a view of the present counts.
   *
   * @throws KeysNotHeldException if the metric counts heavy hitters
   */
  public RankedViewBuilder view(long namespaceUid, String metric, Interval interval) {
    NamespaceCounts namespace = state.held(namespaceUid);
    NamespaceCounts known =
        namespace == null ? new NamespaceCounts(namespaceUid, "", state.history) : namespace;
    return new RankedViewBuilder(
        known.keys(), IntervalCounts.of(known, metric, interval).ofEveryKey());
  }
}
