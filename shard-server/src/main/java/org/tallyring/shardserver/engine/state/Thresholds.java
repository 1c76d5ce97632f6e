package org.tallyring.shardserver.engine.state;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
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
 * <p>The rows of a batch are looked at one by one, in the order of the journal, each before and
 * after it is added. So what is told does not depend on how the producer cut its increments into
 * batches, and it is told of estimates as of exact counts.
 */
public final class Thresholds {

  private List<RuleEvaluator> watches = List.of();
  private Set<String> metrics = Set.of();

  // What was looked at before the present row was added, by the place of the rule.
  private @Nullable Interval[] times = new Interval[0];
  private long[] before = new long[0];

  /**
   * Takes the rules of a definition. One that stays as it was keeps what it remembers.
   *
   * @param namespace its counts are as the definition has them
   */
  void define(List<ThresholdRule> rules, NamespaceCounts namespace) {
    List<RuleEvaluator> defined = new ArrayList<>();
    Set<String> watched = new HashSet<>();
    for (ThresholdRule rule : rules) {
      RuleEvaluator kept =
          watches.stream().filter(watch -> watch.rule().equals(rule)).findFirst().orElse(null);
      if (kept == null) {
        kept = RuleEvaluator.of(rule, namespace);
        kept.begin(namespace);
      }
      defined.add(kept);
      watched.add(rule.getMetric());
    }
    watches = defined;
    metrics = watched;
    times = new Interval[defined.size()];
    before = new long[defined.size()];
  }

  /** Whether some rule is about a metric. */
  boolean watch(String metric) {
    return !watches.isEmpty() && metrics.contains(metric);
  }

  /**
   * Reads the counts that the rules are about before a row is added.
   *
   * @param metric its cursor is on the row's buckets
   */
  void readBefore(
      MetricCounts metric, BatchColumns columns, RowBlock rows, int row, KeyTable keys) {
    int slot = rows.slots[row];
    for (int i = 0; i < times.length; i++) {
      RuleEvaluator watch = watches.get(i);
      boolean isMeant =
          watch.rule().getMetric().equals(metric.name())
              && watch.isAbout(slot, keys)
              && watch.isAbout(columns, rows.labels(row));
      Interval time = isMeant ? watch.time(metric, rows.timesMillis[row]) : null;
      times[i] = time;
      before[i] = time == null ? 0 : watch.currentCount(metric, time, slot);
    }
  }

  /** Tells the rules of the row that was looked at last, and was then added. */
  void check(MetricCounts metric, RowBlock rows, int row, NamespaceCounts of, EventLog events) {
    int slot = rows.slots[row];
    for (int i = 0; i < times.length; i++) {
      RuleEvaluator watch = watches.get(i);
      Interval time = times[i];
      if (time == null) {
        continue;
      }
      long count = watch.currentCount(metric, time, slot);
      if (watch.crosses(metric, time, slot, before[i], count)) {
        events.thresholdExceeded(
            of.name(),
            watch.rule(),
            of.keys().key(slot),
            time,
            count,
            watch.usual(metric, time, slot),
            rows.timesMillis[row]);
      }
    }
  }

  /** Forgets what is about time that a metric does not keep any more. */
  void retire(MetricCounts metric) {
    for (RuleEvaluator watch : watches) {
      if (watch.rule().getMetric().equals(metric.name())) {
        watch.retire(metric);
      }
    }
  }

  /** Forgets deleted keys. */
  void forget(BitSet slots) {
    watches.forEach(watch -> watch.forget(slots));
  }

  /** Forgets the rules of a deleted metric. {@link #define} must follow. */
  void drop(String metric) {
    watches = watches.stream().filter(watch -> !watch.rule().getMetric().equals(metric)).toList();
  }

  /** The rules about windows. */
  public Stream<WindowEvaluator> windows() {
    return watches.stream()
        .filter(WindowEvaluator.class::isInstance)
        .map(WindowEvaluator.class::cast);
  }

  /** The rules about spans. */
  public Stream<SpanEvaluator> spans() {
    return watches.stream().filter(SpanEvaluator.class::isInstance).map(SpanEvaluator.class::cast);
  }
}
