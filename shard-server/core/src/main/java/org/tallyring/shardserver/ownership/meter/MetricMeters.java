package org.tallyring.shardserver.ownership.meter;

import static org.tallyring.shardserver.ownership.meter.ExportedNamespaces.OTHER;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.namespace.Sampling;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.range.NamespaceReport;
import org.tallyring.shardserver.engine.state.MetricCounters;
import org.tallyring.shardserver.engine.state.MetricSummary;
import org.tallyring.shardserver.ownership.meter.Scrape.Family;
import org.tallyring.shardserver.quota.Quotas;

/**
 * Exports the activity and size of each metric on a shard. Deleted namespaces are omitted.
 * Thread-safe.
 *
 * <p>Series exist only during a scrape. Registered meters would fill the heap of a standalone with
 * 10,000 namespaces.
 */
public final class MetricMeters implements MultiCollector {

  /** A per-metric statistic. */
  private record Statistic<T>(Family family, ToLongFunction<T> of) {
    Statistic(String name, String help, ToLongFunction<T> of) {
      this(new Family(name, help), of);
    }
  }

  private static final List<Statistic<MetricCounters>> COUNTERS =
      List.of(
          new Statistic<>(
              "tallyring_metric_hits_total", "Increments applied", MetricCounters::hits),
          new Statistic<>(
              "tallyring_metric_pruned_entries_total",
              "Hits expired from a sliding window, and keys evicted by heavy_hitters",
              MetricCounters::pruned),
          new Statistic<>(
              "tallyring_late_increments_total",
              "Increments that arrived after their hour was final",
              MetricCounters::lateIncrements),
          new Statistic<>(
              "tallyring_beyond_retention_increments_total",
              "Increments older than the retention of at least one bucket size",
              MetricCounters::beyondRetention));

  private static final List<Statistic<MetricSummary>> GAUGES =
      List.of(
          new Statistic<>(
              "tallyring_metric_keys",
              "Keys with an all-time count",
              account -> account.stats().keys()),
          new Statistic<>(
              "tallyring_metric_entries",
              "Counts in buckets, and hits of a sliding window",
              account -> account.stats().entries()),
          new Statistic<>(
              "tallyring_metric_bytes",
              "Estimated memory used by counts and hits, excluding keys",
              account -> account.stats().bytes()),
          new Statistic<>(
              "tallyring_metric_disk_bytes",
              "Size of the counts in history files, per replica",
              account -> account.stats().diskBytes()));

  private static final Family KEYS =
      new Family("tallyring_keys", "Distinct keys across all namespaces");
  private static final Family STRATEGY =
      new Family("tallyring_metric_strategy", "1 for the metric's current strategy");
  private static final Family EVENT_IDS =
      new Family(
          "tallyring_event_ids_disk_bytes", "Size of the event ids in history files, per replica");
  private static final Family WATERMARK =
      new Family(
          "tallyring_watermark_timestamp_seconds",
          "The highest event time on this shard, as Unix time");

  private record MetricId(String namespace, String metric) {
    MetricId {
      metric = namespace.equals(OTHER) ? OTHER : metric;
    }

    Labels labels(Scrape scrape) {
      return scrape.labels("namespace", namespace, "metric", metric);
    }
  }

  private final String shardId;
  private final LimitMeters limits;
  private final Map<MetricId, AtomicLongArray> counted = new ConcurrentHashMap<>();

  /** The latest report of each served range, by namespace. */
  private final Map<String, List<NamespaceReport>> reports = new ConcurrentHashMap<>();

  private volatile ExportedNamespaces exported = ExportedNamespaces.NONE;

  MetricMeters(String shardId, LimitMeters limits) {
    this.shardId = shardId;
    this.limits = limits;
  }

  /** Selects the namespaces that have their own series, and removes the counters of others. */
  public void follow(List<NamespaceDefinition> oldestFirst, int maxMetrics, Quotas quotas) {
    ExportedNamespaces next = ExportedNamespaces.of(oldestFirst, maxMetrics);
    exported = next;
    counted.keySet().removeIf(id -> !next.exports(id.namespace));
    limits.follow(next, oldestFirst, quotas);
  }

  /**
   * Adds a metric's growth in one range to the counters.
   *
   * @param before the previously reported tally; null if there is none
   */
  void grew(@Nullable MetricCounters before, MetricCounters now) {
    if (Sampling.isDigitMetric(now.metric())) {
      return;
    }
    AtomicLongArray counters =
        counted.computeIfAbsent(
            new MetricId(exported.label(now.namespace()), now.metric()),
            id -> new AtomicLongArray(COUNTERS.size()));
    for (int i = 0; i < counters.length(); i++) {
      ToLongFunction<MetricCounters> statistic = COUNTERS.get(i).of();
      long growth =
          statistic.applyAsLong(now) - (before == null ? 0 : statistic.applyAsLong(before));
      // A metric that was deleted and created again starts at 0.
      counters.addAndGet(i, growth < 0 ? statistic.applyAsLong(now) : growth);
    }
  }

  /**
   * Replaces a range's report of a namespace.
   *
   * @param before null for the first report
   * @param after null if the namespace was deleted, or the range has left
   */
  void held(@Nullable NamespaceReport before, @Nullable NamespaceReport after) {
    reports.compute(
        Objects.requireNonNull(after == null ? before : after).name(),
        (name, present) -> {
          List<NamespaceReport> next = new ArrayList<>(present == null ? List.of() : present);
          next.remove(before);
          if (after != null) {
            next.add(after);
          }
          return next.isEmpty() ? null : List.copyOf(next);
        });
  }

  @Override
  public MetricSnapshots collect() {
    Scrape scrape = new Scrape(shardId);
    counted.forEach((id, counters) -> {
      for (int i = 0; i < counters.length() && exported.exports(id.namespace); i++) {
        scrape.add(COUNTERS.get(i).family, id.labels(scrape), counters.get(i));
      }
    });
    scrape.add(KEYS, scrape.labels(), 0);
    reports.values().forEach(ofRanges -> ofRanges.forEach(report -> add(report, scrape)));
    limits.addTo(scrape);
    return scrape.build();
  }

  private void add(NamespaceReport report, Scrape scrape) {
    scrape.add(KEYS, scrape.labels(), report.keys());
    String name = exported.label(report.name());
    if (!exported.exports(name)) {
      return;
    }
    if (report.eventIdDiskBytes() >= 0) {
      scrape.add(EVENT_IDS, scrape.labels("namespace", name), report.eventIdDiskBytes());
    }
    if (report.watermarkMillis() != Long.MIN_VALUE) {
      scrape.max(WATERMARK, scrape.labels("namespace", name), report.watermarkMillis() / 1e3);
    }
    for (MetricSummary summary : report.summaries()) {
      if (Sampling.isDigitMetric(summary.metric())) {
        continue;
      }
      Labels labels = new MetricId(name, summary.metric()).labels(scrape);
      GAUGES.forEach(gauge -> scrape.add(gauge.family, labels, gauge.of.applyAsLong(summary)));
      if (!name.equals(OTHER)) {
        scrape.max(STRATEGY, labels.add("strategy", summary.strategy()), 1);
      }
    }
  }
}
