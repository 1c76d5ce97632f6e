package org.tallyring.shardserver.engine;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.namespace.Sampling;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.bucket.StateSize;
import org.tallyring.shardserver.engine.deduplication.EventIds;
import org.tallyring.shardserver.engine.range.EngineState;
import org.tallyring.shardserver.engine.range.HeldNamespace;
import org.tallyring.shardserver.engine.range.NamespaceReport;
import org.tallyring.shardserver.engine.range.NamespaceRestores;
import org.tallyring.shardserver.engine.state.LabelledCounts;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.shardserver.engine.state.MetricStats;
import org.tallyring.shardserver.engine.state.MetricSummary;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.engine.strategy.HitLog;
import org.tallyring.shardserver.history.Blob;

/** The sizes and lifetime counters of a range's applied state. Confined to the range's writer. */
public final class EngineStats {

  private static final long DELETED_UID_BYTES = 72;

  private final EngineState state;

  EngineStats(EngineState state) {
    this.state = state;
  }

  /** The number of distinct keys in a namespace. */
  public long keys(long namespaceUid) {
    HeldNamespace held = state.namespaces.find(namespaceUid);
    if (held == null) {
      return 0;
    }
    NamespaceCounts counts = held.counts();
    return counts == null ? held.report().keys() : counts.keys().keyCount();
  }

  /** The statistics of a metric. Slow: visits every bucket. */
  public MetricStats metric(long namespaceUid, String metric) {
    NamespaceCounts namespace = state.held(namespaceUid);
    MetricCounts counts = namespace == null ? null : namespace.metric(metric);
    return namespace == null || counts == null
        ? new MetricStats(0, 0, 0, 0, 0, 0)
        : namespace.metricTable().stats(counts);
  }

  /** The statistics of a namespace; null if the range holds none. Slow after a change. */
  public @Nullable NamespaceReport report(long uid) {
    HeldNamespace held = state.namespaces.find(uid);
    return held == null ? null : held.report();
  }

  /** See {@link HeldNamespace#briefReport}. */
  public @Nullable NamespaceReport briefReport(long uid) {
    HeldNamespace held = state.namespaces.find(uid);
    return held == null ? null : held.briefReport();
  }

  /** The heap and disk of all namespaces. Slow, like {@link #metric}. */
  public List<StateUsage> usage() {
    return state.namespaces.all().stream().flatMap(each -> usage(each.uid()).stream()).toList();
  }

  /**
   * The heap and disk of a namespace by metric and kind, without empty kinds. The heap of an
   * evicted one is under keys and requests. Slow.
   */
  public List<StateUsage> usage(long uid) {
    HeldNamespace held = state.namespaces.find(uid);
    List<StateUsage> usage = new ArrayList<>();
    if (held == null) {
      return usage;
    }
    NamespaceCounts namespace = held.counts();
    long keyBytes = held.bytes() + (namespace == null ? 0 : namespace.keyBytes());
    Blob record = held.unloadedRecord();
    long recordBytes = record == null || record.location() == null ? 0 : record.length();
    usage.add(new StateUsage("", StateKind.KEYS, keyBytes, recordBytes));
    long requestFileBytes = state.sessions.runs().diskBytes(uid);
    usage.add(new StateUsage("", StateKind.REQUESTS, requestBytes(uid), requestFileBytes));
    if (namespace != null) {
      addUsage(namespace, usage);
    } else {
      usage.add(
          new StateUsage(
              "", StateKind.EVENT_IDS, 0, Math.max(0, held.report().eventIdDiskBytes())));
      for (MetricSummary metric : held.report().summaries()) {
        usage.add(
            new StateUsage(
                Sampling.ownerOf(metric.metric()),
                StateKind.COUNTS,
                0,
                metric.stats().diskBytes()));
      }
    }
    usage.removeIf(each -> each.heapBytes() == 0 && each.diskBytes() == 0);
    return usage;
  }

  private static void addUsage(NamespaceCounts namespace, List<StateUsage> usage) {
    usage.add(new StateUsage("", StateKind.SOURCE_POSITIONS, namespace.sources().bytes(), 0));
    usage.add(new StateUsage("", StateKind.RULES, namespace.thresholds().bytes(), 0));
    EventIds ids = namespace.eventIds();
    if (ids != null) {
      usage.add(new StateUsage("", StateKind.EVENT_IDS, ids.bytes(), ids.diskBytes()));
    }
    for (MetricCounts metric : namespace.metrics()) {
      long bytes = metric.size().bytes();
      HitLog hits = metric.retainedHits();
      if (hits != null && metric.log() == null) {
        usage.add(new StateUsage(metric.name(), StateKind.HITS, hits.bytes(), 0));
        bytes -= hits.bytes();
      }
      usage.add(
          new StateUsage(
              Sampling.ownerOf(metric.name()), kindOf(metric), bytes, metric.reads().diskBytes()));
      LabelledCounts labelled = namespace.labelled(metric.name());
      if (labelled != null) {
        usage.add(
            new StateUsage(
                Sampling.ownerOf(metric.name()),
                StateKind.LABELS,
                labelled.size().bytes(),
                labelled.counts().reads().diskBytes()));
      }
    }
  }

  private static StateKind kindOf(MetricCounts metric) {
    if (metric.log() != null) {
      return StateKind.HITS;
    }
    return metric.strategy().isExact() || metric.keepsValues()
        ? StateKind.COUNTS
        : StateKind.SKETCHES;
  }

  /** How many increments of all current metrics arrived after their hour was final. */
  public long lateIncrements() {
    return state.namespaces.sizes().total().lateIncrements();
  }

  /** How many increments of all current metrics were too old for at least one bucket. */
  public long beyondRetention() {
    return state.namespaces.sizes().total().beyondRetention();
  }

  /**
   * Estimates the memory used by the state. Visits the pages of changed namespaces, which takes 0.1
   * ms for 20 MB.
   */
  public StateSize size() {
    return sharedSize().plus(state.namespaces.sizes().total().size());
  }

  /** The size of one namespace. */
  public NamespaceSize size(long uid) {
    HeldNamespace namespace = state.namespaces.find(uid);
    long requests = requestBytes(uid);
    if (namespace == null) {
      return new NamespaceSize("", StateSize.NONE, requests, requests, 0);
    }
    StateSize counts = state.namespaces.sizes().size(namespace);
    NamespaceDefinition definition = namespace.definition();
    long quotaBytes =
        definition != null && definition.getLimits().hasMaxMemory()
            ? state.namespaces.sizes().quotaBytes(namespace) + requests
            : 0;
    return new NamespaceSize(
        namespace.name(),
        counts,
        requests,
        quotaBytes,
        state.namespaces.sizes().evictableBytes(namespace));
  }

  private long requestBytes(long uid) {
    return state.sessions.bytes(uid) + state.rejections.bytes(uid);
  }

  /** Returns a source of the uids that have changed since its last call; at first, of all. */
  public Supplier<List<Long>> watch() {
    return state.namespaces.sizes().watch();
  }

  /** The bytes that evictions have ever serialized. */
  public long evictedBytes() {
    return state.namespaces.evictor().evictedBytes();
  }

  /** Counts accesses to namespaces, as a measure of work that does not depend on the host. */
  public long namespaceVisits() {
    return state.namespaces.visits();
  }

  /** The size of all but the {@linkplain NamespaceSize#counts counts} of the served namespaces. */
  private StateSize sharedSize() {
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
    return state.namespaces.sizes().total().keys();
  }

  /** How many increments were ever applied. */
  public long increments() {
    return state.increments;
  }
}
