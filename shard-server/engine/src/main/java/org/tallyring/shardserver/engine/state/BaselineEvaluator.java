package org.tallyring.shardserver.engine.state;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.Incident;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.namespace.Sampling;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.query.plan.Extent;
import org.tallyring.query.plan.FirstUse;
import org.tallyring.query.usual.Usual;
import org.tallyring.query.usual.UsualHistory;
import org.tallyring.query.usual.UsualRule;
import org.tallyring.shardserver.engine.bucket.MetricBuckets;
import org.tallyring.shardserver.engine.event.EventLog;
import org.tallyring.shardserver.engine.event.RuleStates;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.KeptBuckets;
import org.tallyring.topology.window.WindowLevel;

/*
 * Time before the metric's first count is not part of the history. A range sees only its own first
 * count, and may have had no key so far. If that leaves too little history, the key's window is stored
 * as undecided, until the owner has journaled the first count of the whole cluster.
 *
 * Learning the spread reads many buckets, so it is done only for a count that would be unusual at the
 * lowest spread, and then cached. Every change of its inputs drops the entry, so a replay with an
 * empty cache fires the same alerts.
 */
/**
 * Evaluates a rule that fires when the count of an hour or a day exceeds its {@link Usual} count.
 */
final class BaselineEvaluator extends WindowEvaluator {

  private static final int CACHED_WINDOWS = 3;

  /** What all cached results depend on, apart from increments. */
  private record Version(
      long hoursFromMillis,
      long daysFromMillis,
      long elsewhereFromMillis,
      int invalidations,
      boolean lastingIncidents) {}

  /**
   * The cached results of one window.
   *
   * @param references empty if there are too few
   */
  private record Learned(
      List<Interval> references, long untilMillis, Map<Integer, KeyUsual> bySlot) {}

  /**
   * The usual count of a key.
   *
   * @param usual empty if its level has too little history
   */
  private record KeyUsual(long levelFromMillis, Optional<Usual> usual) {}

  private final TreeMap<Long, Learned> learned = new TreeMap<>();
  private final int weeks;
  private final double unit;
  private @Nullable Version version;

  /** The start of the first hour with counts in this range, while {@link #version} is set. */
  private long firstMillis;

  /** The start of the history in this range, while {@link #version} is set. */
  private FirstUse firstUse = new FirstUse(Long.MAX_VALUE, List.of());

  /** The readers of a sampled metric's variance, by hidden metric, if the rule has filters. */
  private final Map<String, FilteredCounts> filteredDigits = new HashMap<>();

  private final boolean sampled;

  /** The {@link #eventSize} before the current increment. */
  private double eventSizeBefore;

  BaselineEvaluator(ThresholdRule rule, NamespaceCounts namespace) {
    super(rule, namespace);
    sampled = Namespaces.isSampled(namespace.definition(), rule.getMetric());
    weeks = rule.hasWeeks() ? rule.getWeeks() : UsualHistory.DEFAULT_WEEKS;
    unit = (double) Decimals.unit(Namespaces.scale(namespace.definition(), rule.getMetric()));
  }

  @Override
  void notice(int keySlot, long eventTimeMillis) {
    if (eventTimeMillis < firstMillis || (version != null && firstUse.dependsOn(eventTimeMillis))) {
      version = null;
    }
    for (Learned window : learned.values()) {
      if (eventTimeMillis < window.untilMillis) {
        window.bySlot.remove(keySlot);
      }
    }
  }

  @Override
  @Nullable Interval time(MetricCounts metric, int keySlot, long delta, long eventTimeMillis) {
    Interval time = super.time(metric, keySlot, delta, eventTimeMillis);
    eventSizeBefore = time == null ? unit : eventSize(metric, time, keySlot);
    return time;
  }

  private double eventSize(MetricCounts metric, Interval time, int keySlot) {
    return sampled
        ? unit
            + Sampling.addedEventSize(
                variance(time, keySlot), (double) count(metric, time, keySlot))
        : unit;
  }

  double variance(Interval time, int keySlot) {
    return Sampling.variance(digit -> {
      MetricCounts counts = namespace().metric(Sampling.digitMetric(rule().getMetric(), digit));
      if (counts == null) {
        return 0;
      }
      return rule().getWhereCount() == 0
          ? counts.reads().count(time, keySlot)
          : filteredDigits
              .computeIfAbsent(
                  counts.name(),
                  name ->
                      new FilteredCounts(namespace(), rule().toBuilder().setMetric(name).build()))
              .count(time, keySlot);
    });
  }

  @Override
  boolean crosses(
      MetricCounts metric, Interval time, int keySlot, long before, long after, EventLog events) {
    if (ignoresPercent()) {
      return super.crosses(metric, time, keySlot, before, after, events);
    }
    RuleStates states = events.rules();
    if (before == 0 && hasLastingIncidents()) {
      new KeyIncidents(this, metric, events).keepUp(keySlot, time);
    }
    long lowest = Math.max(1, limit());
    if (after < lowest || after <= before) {
      return false;
    }
    if (predatesIncidents()) {
      double deviations = rule().getAboveUsual();
      return format5(metric, time, keySlot)
          .filter(bound ->
              bound.isExceeded(after, deviations)
                  && (before < lowest || !bound.isExceeded(before, deviations)))
          .isPresent();
    }
    if (before < lowest && learned(metric, time, states).references.isEmpty()) {
      states.add(namespace().name(), rule(), undecided(time, keySlot));
    }
    if (!isUnusual(metric, time, keySlot, after, states)
        || isUnusual(metric, time, keySlot, before, eventSizeBefore, states)) {
      return false;
    }
    states.remove(namespace().name(), rule(), undecided(time, keySlot));
    return begins(metric, time, keySlot, events);
  }

  /** Whether an unusual window fires. In storage format 6, each one does. */
  boolean begins(MetricCounts metric, Interval time, int keySlot, EventLog events) {
    return !hasLastingIncidents() || new KeyIncidents(this, metric, events).begins(keySlot, time);
  }

  UsualRule usualRule() {
    return new UsualRule(rule(), unit, /* format6= */ !hasLastingIncidents());
  }

  List<Incident> incidents(int keySlot, Incident.Status status, RuleStates states) {
    return states.ofKey(
        namespace().name(),
        rule(),
        () -> ByteString.copyFrom(namespace().keys().key(keySlot)),
        status);
  }

  /** The start of a key's present level, before which it has no history. */
  long levelFromMillis(int keySlot, RuleStates states) {
    List<Incident> levels = incidents(keySlot, Incident.Status.STATUS_LEVEL, states);
    return levels.isEmpty() ? Long.MIN_VALUE : levels.get(0).getStartMillis();
  }

  private Incident undecided(Interval time, int keySlot) {
    return Incident.newBuilder()
        .setKey(ByteString.copyFrom(namespace().keys().key(keySlot)))
        .setStartMillis(time.startMillis())
        .setEndMillis(time.endMillis())
        .setStatus(Incident.Status.STATUS_UNDECIDED)
        .build();
  }

  /** Whether a count of a key meets the rule's condition. */
  boolean isUnusual(
      MetricCounts metric, Interval time, int keySlot, long count, RuleStates states) {
    return isUnusual(metric, time, keySlot, count, eventSize(metric, time, keySlot), states);
  }

  private boolean isUnusual(
      MetricCounts metric,
      Interval time,
      int keySlot,
      long count,
      double eventSize,
      RuleStates states) {
    Learned window = learned(metric, time, states);
    if (count < limit() || window.references.isEmpty()) {
      return false;
    }
    double[] lowest =
        window.references.stream()
            .mapToLong(week -> count(metric, week, keySlot))
            .asDoubleStream()
            .toArray();
    // The usual count of a shrinking key is below all its references.
    Arrays.fill(
        lowest,
        Math.min(
            Arrays.stream(lowest).min().orElseThrow(),
            lowest[0] - (lowest[lowest.length - 1] - lowest[0]) / lowest.length));
    UsualRule usualRule = usualRule();
    return usualRule.isUnusual((double) count, Usual.of(lowest, Usual.MIN_NOISE, unit))
        && usual(metric, time, keySlot, states)
            .filter(usual -> usualRule.isUnusual((double) count, usual.withEventSize(eventSize)))
            .isPresent();
  }

  private Optional<Usual> usual(
      MetricCounts metric, Interval time, int keySlot, RuleStates states) {
    Learned window = learned(metric, time, states);
    long levelFrom = levelFromMillis(keySlot, states);
    KeyUsual known = window.bySlot.get(keySlot);
    if (known == null || known.levelFromMillis != levelFrom) {
      UsualHistory history =
          usualRule().history(time, Math.max(levelFrom, historyFromMillis(metric, time, states)));
      known =
          new KeyUsual(
              levelFrom,
              Optional.of(history)
                  .filter(UsualHistory::isSufficient)
                  .map(past ->
                      past.usual(
                          earlier -> count(metric, earlier, keySlot),
                          earlier -> variance(earlier, keySlot),
                          unit)));
      window.bySlot.put(keySlot, known);
    }
    return known.usual;
  }

  /** The start of the metric's history. Drops the cached results if that may have changed. */
  long historyFromMillis(MetricCounts metric, Interval time, RuleStates states) {
    MetricBuckets buckets = metric.buckets();
    Version current =
        new Version(
            buckets.edge(WindowLevel.HOUR),
            buckets.edge(WindowLevel.DAY),
            states.observedFromMillis(namespace().name(), rule()),
            metric.revisions().invalidations(),
            hasLastingIncidents());
    if (!current.equals(version)) {
      version = current;
      learned.clear();
      KeptBuckets kept =
          KeptBuckets.EVERYTHING
              .butOf(WindowLevel.MINUTE, Long.MAX_VALUE)
              .butOf(WindowLevel.HOUR, current.hoursFromMillis)
              .butOf(WindowLevel.DAY, current.daysFromMillis);
      Extent extent = Extent.of(buckets.extents(), kept, buckets.width(), time.startMillis());
      firstMillis = extent.startMillis();
      firstUse =
          current.lastingIncidents
              ? FirstUse.of(
                  extent,
                  buckets.width(),
                  days -> days.stream().filter(day -> buckets.peek(day) != null).toList())
              : new FirstUse(firstMillis, List.of());
    }
    return Math.max(
        buckets.edge(time.level()), Math.min(firstUse.startMillis(), current.elsewhereFromMillis));
  }

  private Learned learned(MetricCounts metric, Interval time, RuleStates states) {
    long fromMillis = historyFromMillis(metric, time, states);
    Learned window = learned.get(time.startMillis());
    if (window == null) {
      if (learned.size() == CACHED_WINDOWS) {
        learned.pollFirstEntry();
      }
      UsualHistory history = usualRule().history(time, fromMillis);
      window =
          new Learned(
              history.isSufficient() ? history.references() : List.of(),
              history.endMillis(),
              new HashMap<>());
      learned.put(time.startMillis(), window);
    }
    return window;
  }

  @Override
  OptionalLong baseline(MetricCounts metric, Interval time, int keySlot, RuleStates states) {
    if (ignoresPercent()) {
      return OptionalLong.empty();
    }
    return OptionalLong.of(
        predatesIncidents()
            ? Math.round(format5(metric, time, keySlot).orElseThrow().median())
            : usual(metric, time, keySlot, states).orElseThrow().expected());
  }

  private Optional<Format5Baseline> format5(MetricCounts metric, Interval time, int keySlot) {
    return time.level() != WindowLevel.HOUR
        ? Optional.empty()
        : Format5Baseline.of(
            time, weeks, hour -> metric.reads().keeps(hour) ? count(metric, hour, keySlot) : 0);
  }

  @Override
  void forget(BitSet slots) {
    super.forget(slots);
    version = null;
  }
}
