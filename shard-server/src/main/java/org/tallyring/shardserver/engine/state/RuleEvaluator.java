package org.tallyring.shardserver.engine.state;

import java.util.BitSet;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.counts.LayeredCounts;
import org.tallyring.shardserver.engine.counts.SlotCounts;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.topology.window.Interval;

/** One threshold rule of a namespace, and what has to be remembered to tell each crossing once. */
public abstract class RuleEvaluator {

  private final ThresholdRule rule;
  private final byte @Nullable [] key;
  private final long rearmBelow;

  /** Null if the rule has no label filters. */
  private final @Nullable FilteredCounts filtered;

  /** The slot of the only key that the rule is about, once that has one. */
  private int slot = KeyTable.NO_SLOT;

  /** The version of the keys in which that was looked for last. */
  private long keysSearched = -1;

  RuleEvaluator(ThresholdRule rule, NamespaceCounts namespace) {
    this.rule = rule;
    filtered = rule.getWhereCount() == 0 ? null : new FilteredCounts(namespace, rule);
    key = rule.getKey().isEmpty() ? null : rule.getKey().toByteArray();
    rearmBelow = rule.hasRearmBelow() ? rule.getRearmBelow() : rule.getLimit();
  }

  /** The watch of a rule that was just made. */
  static RuleEvaluator of(ThresholdRule rule, NamespaceCounts namespace) {
    if (rule.getSpanMillis() > 0) {
      return new SpanEvaluator(rule, namespace);
    }
    return rule.getAboveUsual() > 0
        ? new BaselineEvaluator(rule, namespace)
        : new WindowEvaluator(rule, namespace);
  }

  public ThresholdRule rule() {
    return rule;
  }

  long limit() {
    return rule.getLimit();
  }

  /** Below this a count has to fall before the rule is told of it again. */
  long rearmBelow() {
    return rearmBelow;
  }

  /** Whether the rule is about a key. */
  boolean isAbout(int otherSlot, KeyTable keys) {
    if (key == null) {
      return true;
    }
    if (slot == KeyTable.NO_SLOT && keysSearched != keys.version()) {
      keysSearched = keys.version();
      slot = keys.slotOf(key);
    }
    return slot == otherSlot;
  }

  /** Whether the rule is about increments with the labels of a batch that have some number. */
  boolean isAbout(BatchColumns columns, int labels) {
    return filtered == null || filtered.passes(columns, labels);
  }

  /**
   * The time whose count is looked at when an increment comes; null if nothing is kept of it.
   *
   * @param metric its cursor is on the increment's buckets
   */
  abstract @Nullable Interval time(MetricCounts metric, long eventTimeMillis);

  /** The count of a key at the time of the increment that the metric's cursor is on. */
  long currentCount(MetricCounts metric, Interval time, int ofSlot) {
    return count(metric, time, ofSlot);
  }

  /** The count of a key, over the increments that pass the label filters. */
  long count(MetricCounts metric, Interval time, int ofSlot) {
    return filtered == null ? metric.count(time, ofSlot) : filtered.count(time, ofSlot);
  }

  /** The same of all keys. */
  SlotCounts counts(MetricCounts metric, Interval time) {
    return filtered == null ? LayeredCounts.of(metric.parts(time)) : filtered.byKey(time);
  }

  /**
   * Takes in the change of a count by one increment.
   *
   * @return whether it is to be told
   */
  abstract boolean crosses(MetricCounts metric, Interval time, int ofSlot, long before, long after);

  /** What the count of a key usually is there; empty if the rule does not ask. */
  OptionalLong usual(MetricCounts metric, Interval time, int ofSlot) {
    return OptionalLong.empty();
  }

  /** Takes counts that are at the limit when the rule is made for told: nothing crosses there. */
  abstract void begin(NamespaceCounts namespace);

  /** Forgets what is about time that is not kept any more, where nothing is told. */
  abstract void retire(MetricCounts metric);

  /** Forgets deleted keys, so that the rule can fire for the next keys in their slots. */
  void forget(BitSet slots) {
    slot = KeyTable.NO_SLOT;
    keysSearched = -1;
  }
}
