package org.tallyring.shardserver.ownership;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.MultiGauge.Row;
import io.micrometer.core.instrument.Tags;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.MetricCounters;
import org.tallyring.shardserver.engine.MetricSummary;
import org.tallyring.shardserver.ownership.RangeAccounts.Balance;

/**
 * Exports the activity and size of each metric on a shard. Deleted namespaces are omitted.
 * Thread-safe.
 */
final class MetricMeters {

  /** A per-metric statistic. */
  private record Statistic<T>(String name, String description, ToLongFunction<T> of) {}

  private static final List<Statistic<MetricCounters>> COUNTERS =
      List.of(
          new Statistic<>("tallyring.metric.hits", "Increments applied", MetricCounters::hits),
          new Statistic<>(
              "tallyring.metric.pruned.entries",
              "Hits expired from a sliding window, and keys evicted by heavy_hitters",
              MetricCounters::pruned),
          new Statistic<>(
              "tallyring.late.increments",
              "Increments that arrived after their hour was final",
              MetricCounters::lateIncrements),
          new Statistic<>(
              "tallyring.beyond.retention.increments",
              "Increments older than the retention of at least one bucket size",
              MetricCounters::beyondRetention));

  private static final List<Statistic<MetricSummary>> GAUGES =
      List.of(
          new Statistic<>(
              "tallyring.metric.keys",
              "Keys with an all-time count",
              account -> account.stats().keys()),
          new Statistic<>(
              "tallyring.metric.entries",
              "Counts in buckets, and hits of a sliding window",
              account -> account.stats().entries()),
          new Statistic<>(
              "tallyring.metric.bytes",
              "Estimated memory used by counts and hits, excluding keys",
              account -> account.stats().bytes()),
          new Statistic<>(
              "tallyring.metric.disk.bytes",
              "Size of the counts in history files, per replica",
              account -> account.stats().diskBytes()));

  private record MetricId(String namespace, String metric) {
    static MetricId of(MetricSummary account) {
      return new MetricId(account.namespace(), account.metric());
    }

    Tags tags() {
      return Tags.of("namespace", namespace, "metric", metric);
    }
  }

  private final MeterRegistry registry;
  private final Tags shard;
  private final Map<MetricId, List<Counter>> counted = new ConcurrentHashMap<>();
  private final Map<Statistic<MetricSummary>, MultiGauge> held = new LinkedHashMap<>();
  private final MultiGauge strategies;
  private final MultiGauge eventIds;
  private final MultiGauge watermarks;
  private volatile long keys;

  MetricMeters(MeterRegistry registry, Tags shard) {
    this.registry = registry;
    this.shard = shard;
    for (Statistic<MetricSummary> statistic : GAUGES) {
      held.put(statistic, multiGauge(statistic.name(), statistic.description()));
    }
    strategies = multiGauge("tallyring.metric.strategy", "1 for the metric's current strategy");
    eventIds =
        multiGauge(
            "tallyring.event.ids.disk.bytes",
            "Size of the event ids in history files, per replica");
    watermarks =
        multiGauge(
            "tallyring.watermark.timestamp.seconds",
            "The highest event time on this shard, as Unix time");
    Gauge.builder("tallyring.keys", () -> keys)
        .description("Distinct keys across all namespaces")
        .tags(shard)
        .register(registry);
  }

  private MultiGauge multiGauge(String name, String description) {
    return MultiGauge.builder(name).description(description).tags(shard).register(registry);
  }

  /**
   * Adds a metric's growth in one range to the counters.
   *
   * @param before the previously reported tally; null if there is none
   */
  void grew(@Nullable MetricCounters before, MetricCounters now) {
    List<Counter> counters =
        counted.computeIfAbsent(
            new MetricId(now.namespace(), now.metric()),
            id -> COUNTERS.stream().map(statistic -> counter(statistic, id)).toList());
    for (int i = 0; i < counters.size(); i++) {
      ToLongFunction<MetricCounters> statistic = COUNTERS.get(i).of();
      long growth =
          statistic.applyAsLong(now) - (before == null ? 0 : statistic.applyAsLong(before));
      // A metric that was deleted and created again starts at 0.
      counters.get(i).increment(growth < 0 ? statistic.applyAsLong(now) : growth);
    }
  }

  private Counter counter(Statistic<MetricCounters> statistic, MetricId id) {
    return Counter.builder(statistic.name())
        .description(statistic.description())
        .tags(shard.and(id.tags()))
        .register(registry);
  }

  /**
   * Updates the size gauges.
   *
   * @param balances those of all serving ranges
   * @param namespaces the existing namespaces; meters of others are removed
   */
  void hold(Collection<Balance> balances, Set<String> namespaces) {
    List<MetricSummary> accounts =
        balances.stream()
            .flatMap(balance -> balance.metrics().stream())
            .filter(account -> namespaces.contains(account.namespace()))
            .toList();
    keys = balances.stream().mapToLong(Balance::keys).sum();
    held.forEach(
        (statistic, gauge) -> {
          Map<MetricId, Long> sums = new LinkedHashMap<>();
          accounts.forEach(
              account ->
                  sums.merge(MetricId.of(account), statistic.of().applyAsLong(account), Long::sum));
          gauge.register(
              sums.entrySet().stream()
                  .<Row<?>>map(sum -> Row.of(sum.getKey().tags(), sum.getValue()))
                  .toList(),
              true);
        });
    Map<String, Long> idBytes = new HashMap<>();
    Map<String, Double> highest = new HashMap<>();
    for (Balance balance : balances) {
      balance.eventIdDiskBytes().forEach((name, bytes) -> idBytes.merge(name, bytes, Long::sum));
      balance.watermarks().forEach((name, millis) -> highest.merge(name, millis / 1e3, Math::max));
    }
    show(eventIds, idBytes, namespaces);
    show(watermarks, highest, namespaces);
    strategies.register(
        accounts.stream()
            .map(account -> MetricId.of(account).tags().and("strategy", account.strategy()))
            .distinct()
            .<Row<?>>map(tags -> Row.of(tags, 1))
            .toList(),
        true);
    counted.forEach(
        (id, counters) -> {
          if (!namespaces.contains(id.namespace())) {
            counted.remove(id);
            counters.forEach(registry::remove);
          }
        });
  }

  private static void show(
      MultiGauge gauge, Map<String, ? extends Number> byNamespace, Set<String> namespaces) {
    gauge.register(
        byNamespace.entrySet().stream()
            .filter(value -> namespaces.contains(value.getKey()))
            .<Row<?>>map(value -> Row.of(Tags.of("namespace", value.getKey()), value.getValue()))
            .toList(),
        true);
  }
}
