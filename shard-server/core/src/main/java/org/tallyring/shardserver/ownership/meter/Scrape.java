package org.tallyring.shardserver.ownership.meter;

import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Builds a shard's series for one Prometheus scrape. Not thread-safe. */
final class Scrape {

  /** A metric family. It is a counter if its name ends in {@code _total}, and otherwise a gauge. */
  record Family(String name, String help) {}

  private final String shardId;
  private final Map<Family, Map<Labels, Double>> families = new HashMap<>();
  private final Map<List<String>, Labels> interned = new HashMap<>();

  Scrape(String shardId) {
    this.shardId = shardId;
  }

  /** Returns labels from alternating names and values, plus the shard. */
  Labels labels(String... pairs) {
    return interned.computeIfAbsent(
        List.of(pairs), absent -> Labels.of(pairs).add("shard", shardId));
  }

  void add(Family family, Labels labels, long value) {
    series(family).merge(labels, (double) value, Double::sum);
  }

  void max(Family family, Labels labels, double value) {
    series(family).merge(labels, value, Math::max);
  }

  private Map<Labels, Double> series(Family family) {
    return families.computeIfAbsent(family, absent -> new LinkedHashMap<>());
  }

  MetricSnapshots build() {
    MetricSnapshots.Builder all = MetricSnapshots.builder();
    families.forEach((family, series) -> all.metricSnapshot(snapshot(family, series)));
    return all.build();
  }

  private static MetricSnapshot snapshot(Family family, Map<Labels, Double> series) {
    if (family.name.endsWith("_total")) {
      var counter = CounterSnapshot.builder().name(family.name.replace("_total", ""));
      series.forEach((labels, value) ->
          counter.dataPoint(new CounterDataPointSnapshot(value, labels, null, 0)));
      return counter.help(family.help).build();
    }
    var gauge = GaugeSnapshot.builder().name(family.name);
    series.forEach(
        (labels, value) -> gauge.dataPoint(new GaugeDataPointSnapshot(value, labels, null)));
    return gauge.help(family.help).build();
  }
}
