package org.tallyring.shardserver.engine.state;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.event.Rules;
import org.tallyring.proto.internal.v1.Incident;
import org.tallyring.proto.internal.v1.IncidentChange;
import org.tallyring.proto.internal.v1.RuleAlert;
import org.tallyring.proto.internal.v1.RuleChecked;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.query.usual.UsualRule;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.batch.RowBlock;
import org.tallyring.shardserver.engine.counts.SnapshotFormat;
import org.tallyring.shardserver.engine.event.EventLog;
import org.tallyring.shardserver.engine.event.RuleStates;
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
        if (kept.isActive()) {
          kept.initialize(namespace);
        }
      }
      defined.add(kept);
      if (kept.isActive()) {
        ruleMetrics.add(rule.getMetric());
      }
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

  /** Whether an increment can fire any rule. */
  public boolean hasRules() {
    return !metrics.isEmpty() && evaluators.stream().anyMatch(RuleEvaluator::isActive);
  }

  public boolean hasRules(String metric) {
    return !evaluators.isEmpty() && metrics.contains(metric);
  }

  /**
   * Reads the counts of the matching rules before a row is added.
   *
   * @param metric its cursor must be on the row's buckets
   */
  public void readBefore(
      MetricCounts metric, BatchColumns columns, RowBlock rows, int row, KeyTable keys) {
    int slot = rows.slots[row];
    for (int i = 0; i < times.length; i++) {
      RuleEvaluator evaluator = evaluators.get(i);
      boolean ofMetric = evaluator.rule().getMetric().equals(metric.name()) && evaluator.isActive();
      if (ofMetric) {
        evaluator.notice(slot, rows.timesMillis[row]);
      }
      boolean applies =
          ofMetric
              && evaluator.appliesTo(slot, keys)
              && evaluator.appliesTo(columns, rows.labels(row));
      Interval time =
          applies ? evaluator.time(metric, slot, rows.deltas[row], rows.timesMillis[row]) : null;
      times[i] = time;
      before[i] = time == null ? 0 : evaluator.currentCount(metric, time, slot);
    }
  }

  /**
   * Evaluates the rules after the row of the last {@link #readBefore} was added, and logs
   * crossings.
   */
  public void check(MetricCounts metric, RowBlock rows, int row, EventLog events) {
    int slot = rows.slots[row];
    for (int i = 0; i < times.length; i++) {
      RuleEvaluator evaluator = evaluators.get(i);
      Interval time = times[i];
      if (time == null) {
        continue;
      }
      long count = evaluator.currentCount(metric, time, slot);
      if (evaluator.crosses(metric, time, slot, before[i], count, events)) {
        fire(
            evaluator,
            metric,
            time,
            slot,
            RuleAlert.newBuilder().setCount(count).setEventTimeMillis(rows.timesMillis[row]),
            events);
      }
    }
  }

  private static void fire(
      RuleEvaluator evaluator,
      MetricCounts metric,
      Interval time,
      int slot,
      RuleAlert.Builder alert,
      EventLog events) {
    NamespaceCounts namespace = evaluator.namespace();
    ThresholdRule rule =
        evaluator.predatesIncidents()
            ? evaluator.rule().toBuilder()
                .clearBelow()
                .clearBelowUsual()
                .clearMaxAgeMillis()
                .clearRecovery()
                .build()
            : evaluator.rule();
    if (Rules.isTooOld(rule, time.endMillis(), events.journalTimeMillis())) {
      return;
    }
    alert
        .setKey(ByteString.copyFrom(namespace.keys().key(slot)))
        .setStartMillis(time.startMillis())
        .setEndMillis(time.endMillis());
    evaluator.baseline(metric, time, slot, events.rules()).ifPresent(alert::setUsualCount);
    events.alert(
        namespace.name(),
        evaluator.ignoresPercent()
            ? rule.toBuilder().clearBelowPercent().clearAbovePercent().build()
            : rule,
        alert.build());
    RuleStates states = events.rules();
    if (evaluator.hasLastingIncidents() && alert.hasUsualCount()) {
      // Late increments can fire an earlier window while the key has an incident.
      if (!states.isOpen(namespace.name(), rule, alert.getKey())) {
        states.add(
            namespace.name(),
            rule,
            UsualRule.incident(time, time.startMillis(), alert.getCount(), alert.getUsualCount())
                .setKey(alert.getKey())
                .build());
      }
    } else if (rule.getRecovery()) {
      Incident.Builder incident =
          Incident.newBuilder()
              .setKey(alert.getKey())
              .setStartMillis(time.startMillis())
              .setEndMillis(time.endMillis());
      if (evaluator.hasLastingIncidents()) {
        incident.setCount(alert.getCount());
      }
      states.add(namespace.name(), rule, incident.build());
    }
  }

  /** Applies the outcome of a periodic check. It changes nothing within the namespace. */
  public void apply(RuleChecked check, NamespaceCounts namespace, EventLog events) {
    ThresholdRule rule = check.getRule();
    RuleEvaluator evaluator =
        evaluators.stream().filter(each -> each.rule().equals(rule)).findFirst().orElse(null);
    if (evaluator == null) {
      return;
    }
    RuleStates states = events.rules();
    states.advance(namespace.name(), rule, check.getProgress());
    check.getChangesList().forEach(change -> apply(change, rule, namespace, events));
    if (check.getProgress().hasObservedFromMillis()
        && evaluator instanceof BaselineEvaluator baseline) {
      states.of(namespace.name(), rule).getIncidentsList().stream()
          .filter(incident -> incident.getStatus() == Incident.Status.STATUS_UNDECIDED)
          .forEach(incident -> decide(baseline, incident, events));
    }
    MetricCounts metric = namespace.metric(rule.getMetric());
    if (check.getProgress().hasCheckedUntilMillis()
        && evaluator instanceof BaselineEvaluator baseline
        && baseline.isActive()
        && baseline.hasLastingIncidents()
        && metric != null) {
      new KeyIncidents(baseline, metric, events)
          .advanceAll(check.getProgress().getCheckedUntilMillis());
    }
  }

  /** Since the check, its key may have been deleted, or have fired again. */
  private static void apply(
      IncidentChange change, ThresholdRule rule, NamespaceCounts namespace, EventLog events) {
    RuleStates states = events.rules();
    states.remove(namespace.name(), rule, change.getRemoved());
    ByteString key = change.hasAdded() ? change.getAdded().getKey() : change.getRemoved().getKey();
    if (!key.equals(rule.getKey())
        && namespace.keys().slotOf(key.toByteArray()) == KeyTable.NO_SLOT) {
      return;
    }
    if (change.hasAdded()) {
      states.add(namespace.name(), rule, change.getAdded());
    }
    if (change.hasAlert()
        && !(change.getAlert().getRecovered() && states.isOpen(namespace.name(), rule, key))) {
      events.alert(namespace.name(), rule, change.getAlert());
    }
  }

  private static void decide(BaselineEvaluator evaluator, Incident incident, EventLog events) {
    NamespaceCounts namespace = evaluator.namespace();
    ThresholdRule rule = evaluator.rule();
    events.rules().remove(namespace.name(), rule, incident);
    MetricCounts metric = namespace.metric(rule.getMetric());
    int slot = namespace.keys().slotOf(incident.getKey().toByteArray());
    if (metric == null || slot == KeyTable.NO_SLOT) {
      return;
    }
    Interval time =
        metric
            .buckets()
            .width()
            .window(SnapshotFormat.levelOf(rule.getWindowValue()), incident.getStartMillis());
    long count = evaluator.count(metric, time, slot);
    if (evaluator.isUnusual(metric, time, slot, count, events.rules())
        && evaluator.begins(metric, time, slot, events)) {
      long eventTimeMillis =
          Math.min(namespace.retention().watermarkMillis(), time.endMillis() - 1);
      fire(
          evaluator,
          metric,
          time,
          slot,
          RuleAlert.newBuilder().setCount(count).setEventTimeMillis(eventTimeMillis),
          events);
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
  public void forget(Predicate<String> metrics, BitSet slots) {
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
