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
import org.tallyring.shardserver.engine.MetricAccount;
import org.tallyring.shardserver.engine.MetricTally;
import org.tallyring.shardserver.ownership.RangeAccounts.Balance;

/**
 * What each metric of each namespace counted on a shard, and what it holds there. Nothing is shown
 * of namespaces that do not exist any more. Thread-safe.
 */
final class MetricMeters {

  /** A number that each metric has. */
  private record Figure<T>(String name, String description, ToLongFunction<T> of) {}

  private static final List<Figure<MetricTally>> COUNTED =
      List.of(
          new Figure<>("tallyring.metric.hits", "Increments applied", MetricTally::hits),
          new Figure<>(
              "tallyring.metric.pruned.entries",
              "Hits expired from a sliding window, and keys evicted by heavy_hitters",
              MetricTally::pruned),
          new Figure<>(
              "tallyring.late.increments",
              "Increments that arrived after their hour was final",
              MetricTally::lateIncrements),
          new Figure<>(
              "tallyring.beyond.retention.increments",
              "Increments older than the retention of at least one bucket size",
              MetricTally::beyondRetention));

  private static final List<Figure<MetricAccount>> HELD =
      List.of(
          new Figure<>(
              "tallyring.metric.keys",
              "Keys with an all-time count",
              account -> account.stats().keys()),
          new Figure<>(
              "tallyring.metric.entries",
              "Counts in buckets, and hits of a sliding window",
              account -> account.stats().entries()),
          new Figure<>(
              "tallyring.metric.bytes",
              "Estimated memory used by counts and hits, excluding keys",
              account -> account.stats().bytes()),
          new Figure<>(
              "tallyring.metric.disk.bytes",
              "Size of the counts in history files, per replica",
              account -> account.stats().diskBytes()));

  private record Named(String namespace, String metric) {
    static Named of(MetricAccount account) {
      return new Named(account.namespace(), account.metric());
    }

    Tags tags() {
      return Tags.of("namespace", namespace, "metric", metric);
    }
  }

  private final MeterRegistry registry;
  private final Tags shard;
  private final Map<Named, List<Counter>> counted = new ConcurrentHashMap<>();
  private final Map<Figure<MetricAccount>, MultiGauge> held = new LinkedHashMap<>();
  private final MultiGauge strategies;
  private final MultiGauge eventIds;
  private volatile long keys;

  MetricMeters(MeterRegistry registry, Tags shard) {
    this.registry = registry;
    this.shard = shard;
    for (Figure<MetricAccount> figure : HELD) {
      held.put(figure, multiGauge(figure.name(), figure.description()));
    }
    strategies = multiGauge("tallyring.metric.strategy", "1 for the metric's current strategy");
    eventIds =
        multiGauge(
            "tallyring.event.ids.disk.bytes",
            "Size of the event ids in history files, per replica");
    Gauge.builder("tallyring.keys", () -> keys)
        .description("Distinct keys across all namespaces")
        .tags(shard)
        .register(registry);
  }

  private MultiGauge multiGauge(String name, String description) {
    return MultiGauge.builder(name).description(description).tags(shard).register(registry);
  }

  /**
   * A metric counted something in some range.
   *
   * @param before what it had counted there when it was told last; null for nothing
   */
  void grew(@Nullable MetricTally before, MetricTally now) {
    List<Counter> counters =
        counted.computeIfAbsent(
            new Named(now.namespace(), now.metric()),
            named -> COUNTED.stream().map(figure -> counter(figure, named)).toList());
    for (int i = 0; i < counters.size(); i++) {
      ToLongFunction<MetricTally> figure = COUNTED.get(i).of();
      long growth = figure.applyAsLong(now) - (before == null ? 0 : figure.applyAsLong(before));
      // A metric that was deleted and created again starts at 0.
      counters.get(i).increment(growth < 0 ? figure.applyAsLong(now) : growth);
    }
  }

  private Counter counter(Figure<MetricTally> figure, Named named) {
    return Counter.builder(figure.name())
        .description(figure.description())
        .tags(shard.and(named.tags()))
        .register(registry);
  }

  /**
   * Shows what the ranges hold.
   *
   * @param balances of all ranges that serve
   * @param namespaces those that exist; nothing is shown of others any more
   */
  void hold(Collection<Balance> balances, Set<String> namespaces) {
    List<MetricAccount> accounts =
        balances.stream()
            .flatMap(balance -> balance.metrics().stream())
            .filter(account -> namespaces.contains(account.namespace()))
            .toList();
    keys = balances.stream().mapToLong(Balance::keys).sum();
    held.forEach(
        (figure, gauge) -> {
          Map<Named, Long> sums = new LinkedHashMap<>();
          accounts.forEach(
              account ->
                  sums.merge(Named.of(account), figure.of().applyAsLong(account), Long::sum));
          gauge.register(
              sums.entrySet().stream()
                  .<Row<?>>map(sum -> Row.of(sum.getKey().tags(), sum.getValue()))
                  .toList(),
              true);
        });
    Map<String, Long> idBytes = new HashMap<>();
    balances.forEach(
        balance ->
            balance
                .eventIdDiskBytes()
                .forEach((name, bytes) -> idBytes.merge(name, bytes, Long::sum)));
    idBytes.keySet().retainAll(namespaces);
    eventIds.register(
        idBytes.entrySet().stream()
            .<Row<?>>map(sum -> Row.of(Tags.of("namespace", sum.getKey()), sum.getValue()))
            .toList(),
        true);
    strategies.register(
        accounts.stream()
            .map(account -> Named.of(account).tags().and("strategy", account.strategy()))
            .distinct()
            .<Row<?>>map(tags -> Row.of(tags, 1))
            .toList(),
        true);
    counted.forEach(
        (named, counters) -> {
          if (!namespaces.contains(named.namespace())) {
            counted.remove(named);
            counters.forEach(registry::remove);
          }
        });
  }
}
