package org.tallyring.files;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.tallyring.mapping.InputRow;
import org.tallyring.proto.v1.MetricDefinition;

/**
 * Delays the creation of metrics until they have a valid row. A scale cannot be changed, so the
 * definition of a failed import would spoil the corrected one. Not thread-safe.
 */
final class PendingMetrics {

  private final Map<String, MetricDefinition> pending = new LinkedHashMap<>();
  private final Consumer<List<MetricDefinition>> creator;

  PendingMetrics(Consumer<List<MetricDefinition>> creator) {
    this.creator = creator;
  }

  MetricDefinition add(MetricDefinition metric) {
    pending.put(metric.getName(), metric);
    return metric;
  }

  /** Creates the metrics of a row. */
  void createFor(InputRow row) {
    if (!pending.isEmpty()) {
      create(row.amounts().stream().map(InputRow.Amount::metric).toList());
    }
  }

  /** The metrics that are not created yet. */
  List<String> names() {
    return List.copyOf(pending.keySet());
  }

  void create(List<String> names) {
    List<MetricDefinition> missing =
        names.stream().map(pending::get).filter(Objects::nonNull).toList();
    if (!missing.isEmpty()) {
      creator.accept(missing);
      names.forEach(pending::remove);
    }
  }
}
