package org.tallyring.shardserver.engine;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToLongFunction;
import org.tallyring.shardserver.engine.counts.StateSize;
import org.tallyring.shardserver.engine.deduplication.EventIds;
import org.tallyring.shardserver.engine.state.EngineState;
import org.tallyring.shardserver.engine.state.LabelledCounts;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.shardserver.engine.state.MetricStats;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.engine.state.NamespaceRestores;

/** The sizes and lifetime counters of a range's applied state. Confined to the range's writer. */
public final class EngineStats {

  private static final long DELETED_UID_BYTES = 72;

  private final EngineState state;

  EngineStats(EngineState state) {
    this.state = state;
  }

  /** The number of distinct keys in a namespace. */
  public long keys(long namespaceUid) {
    NamespaceCounts namespace = state.namespaces.get(namespaceUid);
    return namespace == null ? 0 : namespace.keys().keyCount();
  }

  /** The statistics of a metric. Slow: visits every bucket. */
  public MetricStats metric(long namespaceUid, String metric) {
    NamespaceCounts namespace = state.held(namespaceUid);
    MetricCounts counts = namespace == null ? null : namespace.metric(metric);
    return namespace == null || counts == null
        ? new MetricStats(0, 0, 0, 0, 0, 0)
        : metric(namespace, counts);
  }

  private static MetricStats metric(NamespaceCounts namespace, MetricCounts metric) {
    LabelledCounts labelled = namespace.labelled(metric.name());
    return labelled == null
        ? metric.stats()
        : metric.stats().plusBytes(labelled.size().bytes(), labelled.counts().diskBytes());
  }

  /** The statistics of every metric counted in this range. Slow, like {@link #metric}. */
  public List<MetricSummary> summaries() {
    List<MetricSummary> summaries = new ArrayList<>();
    for (NamespaceCounts namespace : state.namespaces.values()) {
      for (MetricCounts metric : namespace.metrics()) {
        summaries.add(
            new MetricSummary(
                namespace.name(),
                metric.name(),
                metric.strategy().name(),
                metric(namespace, metric)));
      }
    }
    return summaries;
  }

  /** The heap and disk of all namespaces. Slow, like {@link #metric}. */
  public List<StateUsage> usage() {
    return state.namespaces.keySet().stream().flatMap(uid -> usage(uid).stream()).toList();
  }

  /** The heap and disk of a namespace by metric and kind, without empty kinds. Slow. */
  public List<StateUsage> usage(long uid) {
    NamespaceCounts namespace = state.namespaces.get(uid);
    List<StateUsage> usage = new ArrayList<>();
    if (namespace == null) {
      return usage;
    }
    String name = namespace.name();
    usage.add(new StateUsage(uid, name, "", StateKind.KEYS, namespace.keyBytes(), 0));
    usage.add(
        new StateUsage(uid, name, "", StateKind.SOURCE_POSITIONS, namespace.sources().bytes(), 0));
    usage.add(new StateUsage(uid, name, "", StateKind.RULES, namespace.thresholds().bytes(), 0));
    usage.add(new StateUsage(uid, name, "", StateKind.REQUESTS, requestBytes(uid), 0));
    EventIds ids = namespace.eventIds();
    if (ids != null) {
      usage.add(new StateUsage(uid, name, "", StateKind.EVENT_IDS, ids.bytes(), ids.diskBytes()));
    }
    for (MetricCounts metric : namespace.metrics()) {
      usage.add(
          new StateUsage(
              uid, name, metric.name(), kindOf(metric), metric.size().bytes(), metric.diskBytes()));
      LabelledCounts labelled = namespace.labelled(metric.name());
      if (labelled != null) {
        usage.add(
            new StateUsage(
                uid,
                name,
                metric.name(),
                StateKind.LABELS,
                labelled.size().bytes(),
                labelled.counts().diskBytes()));
      }
    }
    usage.removeIf(each -> each.heapBytes() == 0 && each.diskBytes() == 0);
    return usage;
  }

  private static StateKind kindOf(MetricCounts metric) {
    if (metric.log() != null) {
      return StateKind.HITS;
    }
    return metric.strategy().isExact() || metric.keepsValues()
        ? StateKind.COUNTS
        : StateKind.SKETCHES;
  }

  /** The watermark of each namespace that has one, in epoch milliseconds, by name. */
  public Map<String, Long> watermarks() {
    Map<String, Long> watermarks = new HashMap<>();
    for (NamespaceCounts namespace : state.namespaces.values()) {
      if (namespace.watermarkMillis() != Long.MIN_VALUE) {
        watermarks.merge(namespace.name(), namespace.watermarkMillis(), Math::max);
      }
    }
    return watermarks;
  }

  /** The lifetime counters of every metric counted in this range. */
  public List<MetricCounters> counters() {
    List<MetricCounters> counters = new ArrayList<>();
    for (NamespaceCounts namespace : state.namespaces.values()) {
      for (MetricCounts metric : namespace.metrics()) {
        counters.add(
            new MetricCounters(
                namespace.uid(),
                namespace.name(),
                metric.name(),
                metric.hits(),
                metric.prunedEver(),
                metric.lateIncrements(),
                metric.beyondRetention()));
      }
    }
    return counters;
  }

  /** How many increments of all current metrics arrived after their hour was final. */
  public long lateIncrements() {
    return sumOverMetrics(MetricCounts::lateIncrements);
  }

  /** How many increments of all current metrics were too old for at least one bucket. */
  public long beyondRetention() {
    return sumOverMetrics(MetricCounts::beyondRetention);
  }

  private long sumOverMetrics(ToLongFunction<MetricCounts> counter) {
    return state.namespaces.values().stream()
        .flatMap(namespace -> namespace.metrics().stream())
        .mapToLong(counter)
        .sum();
  }

  /**
   * Estimates the memory used by the state. Visits every page of every bucket, which takes 0.1 ms
   * for 20 MB.
   */
  public StateSize size() {
    StateSize size = sharedSize();
    for (NamespaceCounts namespace : state.namespaces.values()) {
      size = size.plus(namespace.size());
    }
    return size;
  }

  /** The size of one namespace. */
  public NamespaceSize size(long uid) {
    NamespaceCounts namespace = state.namespaces.get(uid);
    long requests = requestBytes(uid);
    if (namespace == null) {
      return new NamespaceSize("", StateSize.NONE, requests, requests);
    }
    StateSize counts = namespace.size();
    long quotaBytes =
        namespace.definition().getLimits().hasMaxMemory()
            ? counts.bytes() + requests - state.head.flushableBytes(namespace)
            : 0;
    return new NamespaceSize(namespace.name(), counts, requests, quotaBytes);
  }

  private long requestBytes(long uid) {
    return state.sessions.bytes(uid) + state.rejections.bytes(uid);
  }

  public Set<Long> namespaceUids() {
    return Set.copyOf(state.namespaces.keySet());
  }

  /** The size of all but the {@linkplain NamespaceSize#counts counts} of the served namespaces. */
  public StateSize sharedSize() {
    StateSize size =
        new StateSize(
            state.sessions.bytes()
                + state.rejections.bytes()
                + state.events.bytes()
                + DELETED_UID_BYTES * state.deletedNamespaceUids.size(),
            0);
    for (NamespaceRestores.Restore restore : state.restores.all()) {
      size = size.plus(restore.counts().size());
    }
    return size;
  }

  /** The number of distinct keys, summed over all namespaces. */
  public long keys() {
    long keys = 0;
    for (NamespaceCounts namespace : state.namespaces.values()) {
      keys += namespace.keys().keyCount();
    }
    return keys;
  }

  /** How many increments were ever applied. */
  public long increments() {
    return state.increments;
  }
}
