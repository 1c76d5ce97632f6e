package org.tallyring.shardserver.ownership;

import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import java.util.List;
import org.tallyring.shardserver.ownership.meter.ShardMeters;

/** Reads the per-namespace series of a shard. */
public final class Scraped {

  private Scraped() {}

  /** The values of a family, named with dots, whose labels include the given names and values. */
  public static List<Double> values(ShardMeters meters, String name, String... labels) {
    return meters.metrics().collect().stream()
        .filter(family -> family.getMetadata().getName().equals(name.replace('.', '_')))
        .flatMap(family -> family.getDataPoints().stream())
        .filter(point ->
            Labels.of(labels).stream()
                .allMatch(label -> label.getValue().equals(point.getLabels().get(label.getName()))))
        .map(point ->
            point instanceof GaugeDataPointSnapshot gauge
                ? gauge.getValue()
                : ((CounterDataPointSnapshot) point).getValue())
        .toList();
  }
}
