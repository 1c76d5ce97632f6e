package org.tallyring.shardserver.engine.state;

import com.google.common.math.LongMath;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.event.EventLog;
import org.tallyring.shardserver.engine.key.FreezableTree;
import org.tallyring.shardserver.engine.strategy.HitLog;
import org.tallyring.shardserver.history.Feature;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/*
 * An increment is evaluated in the span that ends with the base-resolution bucket of its event
 * time, regardless of the watermark. So firing depends neither on batch boundaries nor on a
 * producer that runs ahead, and a lagging producer is still evaluated.
 * From storage format 6 on, a late increment is evaluated in the first span that contains it and
 * reaches the limit, if there is one. So the arrival order does not decide whether a key fires.
 *
 * A span's count falls without increments, so the count alone does not show whether the rule has
 * fired. Each key that fired is stored with the latest span end at which it fired or stayed at or
 * above rearmBelow. Only an increment whose span ends there or later can re-arm the rule: an older
 * one says nothing about a later fall, and must not report the same crossing again. The rule
 * re-arms if the count before the increment is below rearmBelow. Between two increments a count
 * only falls, so that is its minimum.
 *
 * The rule also re-arms, and drops the key, once the retention cutoff reaches the stored span end,
 * because no span that is still evaluated reaches before it. So the state does not outlive the
 * buckets.
 */

/** Evaluates a threshold rule over sliding spans. */
public final class SpanEvaluator extends RuleEvaluator {

  private static final int BOXED_LONG_BYTES = 24;

  private final long spanMillis;

  /** By slot, the latest span end at which the key fired or stayed at or above the re-arm level. */
  private final FreezableTree<Long> fired = new FreezableTree<>(UnaryOperator.identity());

  SpanEvaluator(ThresholdRule rule, NamespaceCounts namespace) {
    super(rule, namespace);
    spanMillis = rule.getSpanMillis();
  }

  /** An immutable view of {@link #fired}. */
  public FreezableTree<Long> frozenTold() {
    return fired.frozen();
  }

  /** Restores a fired key from a snapshot. */
  public void restore(int slot, long endMillis) {
    fired.put(slot, endMillis);
  }

  @Override
  @Nullable Interval time(MetricCounts metric, int keySlot, long delta, long eventTimeMillis) {
    Interval span = spanOf(metric, eventTimeMillis);
    long latest = namespace().retention().watermarkMillis();
    if (span.endMillis() <= latest && delta > 0 && !predatesIncidents()) {
      Long firedAt = fired.get(keySlot);
      long keptFrom = metric.reads().finestKeptFrom();
      long bucket = metric.bucketWidth().millis();
      // The distance from the first bucket of a span to its last.
      long reach = span.endMillis() - bucket - span.startMillis();
      long first = Math.max(eventTimeMillis, keptFrom + reach);
      long last = Math.min(latest, eventTimeMillis + reach);
      boolean ignored = firedAt != null && firedAt > keptFrom && span.endMillis() < firedAt;
      Interval reached =
          ignored || first > last
              ? null
              : firstReaching(
                  metric, keySlot, limit() - delta, spanOf(metric, first), spanOf(metric, last));
      if (reached != null) {
        return reached;
      }
    }
    return metric.reads().keeps(span) ? span : null;
  }

  /**
   * The first of some consecutive spans that has a count. Their union rules out most with one read:
   * a span exceeds it by at most the negative counts that lie outside the span.
   */
  private @Nullable Interval firstReaching(
      MetricCounts metric, int keySlot, long wanted, Interval first, Interval last) {
    Interval union =
        new Interval(first.level(), first.width(), first.startMillis(), last.endMillis());
    if (!metric.reads().keeps(union)) {
      return null;
    }
    long excess =
        LongMath.saturatedAdd(
            decrements(metric, keySlot, first.startMillis(), last.startMillis()),
            decrements(metric, keySlot, first.endMillis(), last.endMillis()));
    if (LongMath.saturatedAdd(count(metric, union, keySlot), excess) < wanted) {
      return null;
    }
    if (first.equals(last)) {
      return first;
    }
    long lastBucket = last.width().previous(last.level(), last.endMillis());
    Interval middle = spanOf(metric, LongMath.mean(first.endMillis(), lastBucket) - 1);
    Interval found = firstReaching(metric, keySlot, wanted, first, middle);
    return found != null
        ? found
        : firstReaching(metric, keySlot, wanted, spanOf(metric, middle.endMillis()), last);
  }

  /** The absolute sum of a key's negative hits or buckets in a period. */
  private long decrements(MetricCounts metric, int keySlot, long startMillis, long endMillis) {
    long end = Math.min(endMillis, metric.writer().decrementsUntilMillis());
    if (startMillis >= end || !namespace().history().has(Feature.SPAN_DECREMENTS)) {
      return 0;
    }
    HitLog log = metric.log();
    if (log != null) {
      return log.decrements(keySlot, startMillis, end);
    }
    long sum = 0;
    for (BucketCounts bucket : metric.buckets().between(WindowLevel.MINUTE, startMillis, end)) {
      sum = LongMath.saturatedSubtract(sum, Math.min(0, count(metric, bucket.interval(), keySlot)));
    }
    return sum;
  }

  private Interval spanOf(MetricCounts metric, long timeMillis) {
    WindowLevel finest = WindowLevel.MINUTE;
    BucketWidth width = metric.bucketWidth();
    long end = width.end(finest, width.start(finest, timeMillis));
    return new Interval(finest, width, width.start(finest, end - spanMillis), end);
  }

  @Override
  boolean crosses(
      MetricCounts metric, Interval time, int keySlot, long before, long after, EventLog events) {
    long end = time.endMillis();
    Long firedAt = fired.get(keySlot);
    if (firedAt != null && firedAt <= metric.reads().finestKeptFrom()) {
      firedAt = null;
    }
    if (firedAt != null && end < firedAt) {
      return false;
    }
    boolean armed = firedAt == null || before < rearmBelow();
    if (after >= (armed ? limit() : rearmBelow())) {
      fired.put(keySlot, end);
      return armed;
    }
    fired.remove(keySlot);
    return false;
  }

  @Override
  void initialize(NamespaceCounts namespace) {
    MetricCounts metric = namespace.metric(rule().getMetric());
    if (metric == null || namespace.retention().watermarkMillis() == Long.MIN_VALUE) {
      return;
    }
    Interval span = spanOf(metric, namespace.retention().watermarkMillis());
    if (metric.reads().keeps(span)) {
      counts(metric, span)
          .forEach(
              Long.MIN_VALUE,
              (slot, count) -> {
                if (count >= limit() && appliesTo(slot, namespace.keys())) {
                  fired.put(slot, span.endMillis());
                }
              });
    }
  }

  @Override
  void retire(MetricCounts metric) {
    long keptFrom = metric.reads().finestKeptFrom();
    List<Integer> expired = new ArrayList<>();
    fired.forEach((slot, end) -> {
      if (end <= keptFrom) {
        expired.add(slot);
      }
    });
    expired.forEach(fired::remove);
  }

  /** Lets increments from a time on re-arm the keys that fired later. */
  void rewind(long timeMillis) {
    fired.frozen().forEach((slot, end) -> fired.put(slot, Math.min(end, timeMillis)));
  }

  @Override
  void forget(BitSet slots) {
    super.forget(slots);
    slots.stream().forEach(fired::remove);
  }

  @Override
  long bytes() {
    return fired.bytes() + (long) BOXED_LONG_BYTES * fired.size();
  }
}
