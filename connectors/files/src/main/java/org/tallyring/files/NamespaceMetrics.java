package org.tallyring.files;

import com.google.common.collect.Maps;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.tallyring.mapping.Metrics;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.MetricDefinition.StrategyCase;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.topology.name.NameRules;
import org.tallyring.topology.window.BucketWidth;

/**
 * The metrics of a namespace at the start of an import, plus those that it creates. Results are
 * cached, so a metric costs at most one request. Only {@link #definition} is thread-safe.
 */
final class NamespaceMetrics implements Metrics {

  interface Creator {
    /**
     * Creates a metric, at once or before its first row is recorded.
     *
     * @return its definition
     * @throws org.tallyring.connection.ConnectorException if that fails
     */
    MetricDefinition create(String metric);
  }

  /**
   * A column with more distinct values is not a metric column. This bounds the cache, and the
   * metrics that {@code --create} adds when given the wrong column.
   */
  static final int MAX_METRICS = 1_000;

  private static final String USABLE = "";

  private final Set<String> existing = new LinkedHashSet<>();
  private final Map<String, MetricDefinition> definitions = new ConcurrentHashMap<>();
  private final Map<String, Integer> deletions;
  private final @Nullable Creator creator;
  private final @Nullable String timeZone;

  /** For each checked name, {@link #USABLE} or the violation. */
  private final Map<String, String> results = new HashMap<>();

  private int created;

  /**
   * Starts from a namespace definition.
   *
   * @param labels the labels that every metric must have
   * @param creator creates missing metrics; null to reject them
   */
  NamespaceMetrics(
      NamespaceDefinition namespace, Collection<String> labels, @Nullable Creator creator) {
    for (MetricDefinition metric : namespace.getMetricsList()) {
      List<String> missing = new ArrayList<>(labels);
      missing.removeAll(metric.getLabelsList());
      results.put(
          metric.getName(),
          missing.isEmpty() ? USABLE : missingLabel(metric.getName(), missing.get(0), labels));
      existing.add(metric.getName());
      definitions.put(metric.getName(), metric);
    }
    deletions = namespace.getDeletedMetricsMap();
    this.creator = creator;
    timeZone = Namespaces.zoneUnlessUtc(namespace);
  }

  @Override
  public @Nullable String require(String name) {
    String result = results.get(name);
    if (result == null) {
      result = checkOrCreate(name);
      if (results.size() < 2 * MAX_METRICS || result.isEmpty()) {
        results.put(name, result);
      }
    }
    return result.isEmpty() ? null : result;
  }

  @Override
  public int deletions(String name) {
    return deletions.getOrDefault(name, 0);
  }

  @Override
  public boolean existed(String name) {
    return existing.contains(name);
  }

  @Override
  public MetricDefinition definition(String name) {
    return definitions.getOrDefault(name, MetricDefinition.getDefaultInstance());
  }

  static String missingLabel(String metric, String label, Collection<String> labels) {
    return "metric "
        + metric
        + " has no label "
        + label
        + "; add it with `tally metric add-label`, or create a metric with `tally metric create NAME --labels "
        + String.join(",", labels)
        + "`";
  }

  @Override
  public @Nullable String timeZone() {
    return timeZone;
  }

  /** Whether a metric adds exactly, and tells no times within a minute apart. */
  boolean sumsMinutes(String name) {
    MetricDefinition metric = definition(name);
    return (metric.hasFixedWindow() || metric.getStrategyCase() == StrategyCase.STRATEGY_NOT_SET)
        && Namespaces.bucketWidth(metric).equals(BucketWidth.MINUTE)
        && Namespaces.horizonMillis(metric) == 0;
  }

  /** The metrics that count distinct users. */
  Set<String> distinct() {
    return Maps.filterValues(definitions, MetricDefinition::hasDistinct).keySet();
  }

  private String checkOrCreate(String name) {
    String violation = NameRules.violation("metric", name);
    if (violation != null) {
      return violation;
    }
    if (creator == null) {
      return "metric: "
          + name
          + " (expected: one of "
          + String.join(", ", existing)
          + "; --create adds new metrics)";
    }
    if (created == MAX_METRICS) {
      return "metric: " + name + " (expected: at most " + MAX_METRICS + " new metrics per import)";
    }
    definitions.put(name, creator.create(name));
    created++;
    return USABLE;
  }
}
