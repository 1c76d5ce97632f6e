package org.tallyring.shardserver.engine.state;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.batch.RowBlock;
import org.tallyring.shardserver.engine.event.EventLog;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.topology.window.Interval;

/**
 * The threshold rules of one namespace in one range.
 *
 * <p>Rules are evaluated per row in journal order, with the count before and after the row. So
 * firing does not depend on batch boundaries, and works for estimates as well as exact counts.
 */
public final class Thresholds {

  private List<RuleEvaluator> evaluators = List.of();
  private Set<String> metrics = Set.of();

  // By rule index: the interval and the count read before the current row was added.
  private @Nullable Interval[] times = new Interval[0];
  private long[] before = new long[0];

  /**
   * Replaces the rules. An unchanged rule keeps its state.
   *
   * @param namespace its counts must already reflect the new definition
   */
  void define(List<ThresholdRule> rules, NamespaceCounts namespace) {
    List<RuleEvaluator> defined = new ArrayList<>();
    Set<String> ruleMetrics = new HashSet<>();
    for (ThresholdRule rule : rules) {
      RuleEvaluator kept =
          evaluators.stream()
              .filter(evaluator -> evaluator.rule().equals(rule))
              .findFirst()
              .orElse(null);
      if (kept == null) {
        kept = RuleEvaluator.of(rule, namespace);
        kept.initialize(namespace);
      }
      defined.add(kept);
      ruleMetrics.add(rule.getMetric());
    }
    evaluators = defined;
    metrics = ruleMetrics;
    times = new Interval[defined.size()];
    before = new long[defined.size()];
  }

  /** The approximate heap size of the keys for which rules have fired. */
  public long bytes() {
    return evaluators.stream().mapToLong(RuleEvaluator::bytes).sum();
  }

  boolean hasRules(String metric) {
    return !evaluators.isEmpty() && metrics.contains(metric);
  }

  /**
   * Reads the counts of the matching rules before a row is added.
   *
   * @param metric its cursor must be on the row's buckets
   */
  void readBefore(
      MetricCounts metric, BatchColumns columns, RowBlock rows, int row, KeyTable keys) {
    int slot = rows.slots[row];
    for (int i = 0; i < times.length; i++) {
      RuleEvaluator evaluator = evaluators.get(i);
      boolean applies =
          evaluator.rule().getMetric().equals(metric.name())
              && evaluator.appliesTo(slot, keys)
              && evaluator.appliesTo(columns, rows.labels(row));
      Interval time = applies ? evaluator.time(metric, rows.timesMillis[row]) : null;
      times[i] = time;
      before[i] = time == null ? 0 : evaluator.currentCount(metric, time, slot);
    }
  }

  /**
   * Evaluates the rules after the row of the last {@link #readBefore} was added, and logs
   * crossings.
   */
  void check(MetricCounts metric, RowBlock rows, int row, NamespaceCounts of, EventLog events) {
    int slot = rows.slots[row];
    for (int i = 0; i < times.length; i++) {
      RuleEvaluator evaluator = evaluators.get(i);
      Interval time = times[i];
      if (time == null) {
        continue;
      }
      long count = evaluator.currentCount(metric, time, slot);
      if (evaluator.crosses(metric, time, slot, before[i], count)) {
        events.thresholdExceeded(
            of.name(),
            evaluator.rule(),
            of.keys().key(slot),
            time,
            count,
            evaluator.baseline(metric, time, slot),
            rows.timesMillis[row]);
      }
    }
  }

  /** Drops the state of a metric's expired intervals. */
  void retire(MetricCounts metric) {
    for (RuleEvaluator evaluator : evaluators) {
      if (evaluator.rule().getMetric().equals(metric.name())) {
        evaluator.retire(metric);
      }
    }
  }

  /** Drops the state of keys that were deleted from some metrics. */
  void forget(Predicate<String> metrics, BitSet slots) {
    evaluators.stream()
        .filter(evaluator -> metrics.test(evaluator.rule().getMetric()))
        .forEach(evaluator -> evaluator.forget(slots));
  }

  /** Drops the rules of a deleted metric. {@link #define} must follow. */
  void drop(String metric) {
    evaluators =
        evaluators.stream()
            .filter(evaluator -> !evaluator.rule().getMetric().equals(metric))
            .toList();
  }

  public Stream<WindowEvaluator> windows() {
    return evaluators.stream()
        .filter(WindowEvaluator.class::isInstance)
        .map(WindowEvaluator.class::cast);
  }

  public Stream<SpanEvaluator> spans() {
    return evaluators.stream()
        .filter(SpanEvaluator.class::isInstance)
        .map(SpanEvaluator.class::cast);
  }
}
