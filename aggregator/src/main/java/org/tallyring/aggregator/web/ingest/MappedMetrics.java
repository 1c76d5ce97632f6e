package org.tallyring.aggregator.web.ingest;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.mapping.Metrics;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.topology.name.NameRules;

/**
 * The metrics that one request is mapped to. The shards convert amounts and reject missing metrics,
 * so that a retry sends the same increments after a metric was created.
 */
final class MappedMetrics implements Metrics {

  private final NamespaceDefinition namespace;
  private final @Nullable Map<String, String> readerState;
  private boolean missed;

  MappedMetrics(NamespaceDefinition namespace, @Nullable Map<String, String> readerState) {
    this.namespace = namespace;
    this.readerState = readerState;
  }

  /** The state of {@link FirstSnapshots#stateOf}, or null if the request stands alone. */
  @Nullable Map<String, String> readerState() {
    return readerState;
  }

  /** Whether the mapping looked up a metric that this definition of the namespace lacks. */
  boolean missed() {
    return missed;
  }

  @Override
  public @Nullable String require(String name) {
    return NameRules.violation("metric", name);
  }

  @Override
  public int deletions(String name) {
    return namespace.getDeletedMetricsOrDefault(name, 0);
  }

  @Override
  public boolean existed(String name) {
    return definition(name) != null;
  }

  @Override
  public @Nullable MetricDefinition definition(String name) {
    MetricDefinition metric = Namespaces.metric(namespace, name).orElse(null);
    missed |= metric == null;
    return metric;
  }

  @Override
  public @Nullable String timeZone() {
    return Namespaces.zoneUnlessUtc(namespace);
  }

  @Override
  public boolean shardsConvertAmounts() {
    return true;
  }
}
