package org.tallyring.shardserver.engine.state;

import java.util.BitSet;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.event.Rules;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.event.EventLog;
import org.tallyring.shardserver.engine.event.RuleStates;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.slot.LayeredCounts;
import org.tallyring.shardserver.engine.slot.SlotCounts;
import org.tallyring.shardserver.history.Feature;
import org.tallyring.topology.window.Interval;

/** Evaluates one threshold rule, and holds the state needed to fire once per crossing. */
public abstract class RuleEvaluator {

  private final ThresholdRule rule;
  private final NamespaceCounts namespace;
  private final byte @Nullable [] key;
  private final long rearmBelow;

  /** Null if the rule has no label filters. */
  private final @Nullable FilteredCounts filtered;

  /** The slot of the rule's key; NO_SLOT until that key has one, and for a rule on all keys. */
  private int slot = KeyTable.NO_SLOT;

  /** The key table's version at the last lookup of that slot. */
  private long lookupVersion = -1;

  RuleEvaluator(ThresholdRule rule, NamespaceCounts namespace) {
    this.rule = rule;
    this.namespace = namespace;
    filtered = rule.getWhereCount() == 0 ? null : new FilteredCounts(namespace, rule);
    key = rule.getKey().isEmpty() ? null : rule.getKey().toByteArray();
    rearmBelow = Rules.rearmBelow(rule);
  }

  static RuleEvaluator of(ThresholdRule rule, NamespaceCounts namespace) {
    if (rule.getSpanMillis() > 0) {
      return new SpanEvaluator(rule, namespace);
    }
    return rule.getAboveUsual() > 0 || rule.hasAbovePercent()
        ? new BaselineEvaluator(rule, namespace)
        : new WindowEvaluator(rule, namespace);
  }

  public ThresholdRule rule() {
    return rule;
  }

  NamespaceCounts namespace() {
    return namespace;
  }

  /** Whether the journal is of a storage format before 6, which must replay as it was applied. */
  boolean predatesIncidents() {
    return !namespace.history().has(Feature.INCIDENTS);
  }

  /** Whether the journal is of storage format 7 or later. */
  boolean hasLastingIncidents() {
    return namespace.history().has(Feature.LASTING_INCIDENTS);
  }

  /**
   * Whether increments fire the rule. Release 0.5.0 ignores the fields that make it a scheduled
   * one.
   */
  boolean isActive() {
    return !Rules.isScheduled(rule)
        || predatesIncidents()
        || (ignoresPercent() && !rule.getTotal());
  }

  /** A shard of 0.6.0 accepts a percentage that has a limit, and applies only the limit. */
  boolean ignoresPercent() {
    return Rules.isPercent(rule) && !hasLastingIncidents();
  }

  /**
   * Notes an increment of the rule's metric before it is added, even if the rule does not apply to
   * it.
   */
  void notice(int keySlot, long eventTimeMillis) {}

  long limit() {
    return rule.getLimit();
  }

  /** After the rule has fired, a count must fall below this to re-arm it. */
  long rearmBelow() {
    return rearmBelow;
  }

  boolean appliesTo(int otherSlot, KeyTable keys) {
    if (key == null) {
      return true;
    }
    if (slot == KeyTable.NO_SLOT && lookupVersion != keys.version()) {
      lookupVersion = keys.version();
      slot = keys.slotOf(key);
    }
    return slot == otherSlot;
  }

  /** Whether the batch's label entry {@code labels} passes the rule's filters. */
  boolean appliesTo(BatchColumns columns, int labels) {
    return filtered == null || filtered.passes(columns, labels);
  }

  /**
   * The interval to evaluate for an increment that is not added yet; null if it is not retained.
   *
   * @param metric its cursor must be on the increment's buckets
   */
  abstract @Nullable Interval time(
      MetricCounts metric, int keySlot, long delta, long eventTimeMillis);

  /** The count of a key in the interval of the increment that the metric's cursor is on. */
  long currentCount(MetricCounts metric, Interval time, int keySlot) {
    return count(metric, time, keySlot);
  }

  /** The count of a key, over the increments that pass the label filters. */
  long count(MetricCounts metric, Interval time, int keySlot) {
    return filtered == null ? metric.reads().count(time, keySlot) : filtered.count(time, keySlot);
  }

  /** As {@link #count}, for all keys. */
  SlotCounts counts(MetricCounts metric, Interval time) {
    return filtered == null ? LayeredCounts.of(metric.reads().parts(time)) : filtered.byKey(time);
  }

  /**
   * Updates the rule's state with the effect of one increment on a count.
   *
   * @return whether the rule fires
   */
  abstract boolean crosses(
      MetricCounts metric, Interval time, int keySlot, long before, long after, EventLog events);

  /** The key's baseline count for the interval; empty unless this is a baseline rule. */
  OptionalLong baseline(MetricCounts metric, Interval time, int keySlot, RuleStates states) {
    return OptionalLong.empty();
  }

  /** The approximate heap size of the state. */
  abstract long bytes();

  /** Initializes a new rule. Counts already at the limit are treated as having fired. */
  abstract void initialize(NamespaceCounts namespace);

  /** Drops the state of expired intervals, in which the rule cannot fire. */
  abstract void retire(MetricCounts metric);

  /**
   * Drops the state of deleted keys, so that the rule can fire for the next keys in their slots.
   */
  void forget(BitSet slots) {
    slot = KeyTable.NO_SLOT;
    lookupVersion = -1;
  }
}
