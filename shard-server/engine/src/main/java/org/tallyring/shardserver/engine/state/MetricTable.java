package org.tallyring.shardserver.engine.state;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.WhenFull;
import org.tallyring.shardserver.engine.bucket.MetricBuckets;
import org.tallyring.shardserver.engine.event.EventLog;
import org.tallyring.shardserver.engine.strategy.HeavyHittersStrategy;
import org.tallyring.shardserver.engine.strategy.Strategy;
import org.tallyring.shardserver.history.Feature;

/**
 * Creates, converts and drops the metrics of a namespace as its definition requires. A metric's
 * counts by label always have the same strategy as the metric.
 */
public final class MetricTable {

  private final NamespaceCounts namespace;
  private final List<MetricCounts> metrics = new ArrayList<>();
  private final Map<String, MetricCounts> metricsByName = new HashMap<>();

  /** Null until a metric with labels is counted. */
  private @Nullable LabelledMetrics labelled;

  MetricTable(NamespaceCounts namespace) {
    this.namespace = namespace;
  }

  List<MetricCounts> metrics() {
    return metrics;
  }

  @Nullable MetricCounts metric(String metric) {
    return metricsByName.get(metric);
  }

  public @Nullable LabelledMetrics labelledMetrics() {
    return labelled;
  }

  @Nullable LabelledCounts labelled(String metric) {
    return labelled == null ? null : labelled.of(metric);
  }

  /** A metric, created if absent. */
  public MetricCounts forWriting(String metric) {
    MetricCounts counts = metricsByName.get(metric);
    if (counts == null) {
      Strategy strategy = namespace.strategyOf(metric);
      counts =
          new MetricCounts(
              namespace.name(),
              metric,
              namespace.keys(),
              namespace.retention().newBuckets(strategy),
              strategy,
              namespace.history());
      counts.buckets().setPageOwner(new BucketCodec.Owner(namespace, counts, null));
      metricsByName.put(metric, counts);
      metrics.add(counts);
      if (!namespace.definitionOf(metric).getLabelsList().isEmpty()) {
        countByLabels(counts);
      }
    }
    return counts;
  }

  private LabelledCounts countByLabels(MetricCounts metric) {
    if (labelled == null) {
      labelled = new LabelledMetrics();
    }
    LabelledCounts added =
        labelled.add(
            namespace.definitionOf(metric.name()).getLabelsList(),
            namespace.keys(),
            metric,
            namespace.retention().newBuckets(metric.strategy()),
            namespace.history());
    added
        .counts()
        .buckets()
        .setPageOwner(new BucketCodec.Owner(namespace, added.counts(), added.sets()));
    return added;
  }

  /** Gives each metric the strategy and the labels of the definition that has replaced another. */
  void redefine(NamespaceDefinition previous, EventLog events) {
    long watermarkMillis = namespace.retention().watermarkMillis();
    for (MetricCounts metric : metrics) {
      Strategy strategy = namespace.strategyOf(metric.name());
      if (!strategy.name().equals(metric.strategy().name())) {
        namespace.sources().forbidUndo(metric.name());
      }
      if (!strategy.equals(metric.strategy()) && namespace.history().has(Feature.COMPLETE_SWAPS)) {
        // An aggregator may have cached a result under the new definition before this range applied
        // it.
        metric.revisions().invalidateResults();
      }
      if (strategy instanceof HeavyHittersStrategy hitters
          && metric.isExact()
          && namespace.definitionOf(metric.name()).getWhenFull()
              == WhenFull.WHEN_FULL_HEAVY_HITTERS) {
        metric.swapWhenFull(hitters, events);
      }
      boolean whenFull =
          Namespaces.metric(previous, metric.name())
              .filter(old -> old.getWhenFullValue() != 0)
              .isPresent();
      metric.swap(strategy, watermarkMillis, whenFull, events);
      if (labelled != null) {
        labelled.swap(metric.name(), strategy, watermarkMillis);
      }
      addLabels(metric);
    }
  }

  /** Gives a metric the labels that the definition has added. */
  private void addLabels(MetricCounts metric) {
    List<String> labels = namespace.definitionOf(metric.name()).getLabelsList();
    LabelledCounts counts = labelled(metric.name());
    if (labels.size() > (counts == null ? 0 : counts.labels().size())) {
      // Labels can be added only when every shard reads this format.
      namespace.history().upgrade(Feature.HISTORY_FILES.format());
      metric.revisions().invalidateResults();
      if (counts == null) {
        countByLabels(metric).adopt(metric);
      } else {
        counts.extend(labels);
      }
    }
  }

  void remove(String metric) {
    MetricCounts counts = metricsByName.remove(metric);
    if (counts != null) {
      metrics.remove(counts);
      counts.buckets().discard();
    }
    if (labelled != null) {
      labelled.remove(metric);
    }
  }

  /**
   * Copies the start of a metric's base resolution to its counts by label, for which a snapshot
   * does not store it.
   */
  public void restoreLabelCutoff(MetricCounts metric) {
    LabelledCounts counts = labelled(metric.name());
    if (counts != null && namespace.history().has(Feature.COMPLETE_SWAPS)) {
      counts.counts().buckets().restoreFinestFrom(metric.buckets().finestFromMillis());
      counts.retire();
    }
  }

  /** The statistics of a metric, including its labels. Visits every bucket. */
  public MetricStats stats(MetricCounts metric) {
    LabelledCounts byLabel = labelled(metric.name());
    return byLabel == null
        ? metric.reads().stats()
        : metric
            .reads()
            .stats()
            .plusBytes(byLabel.size().bytes(), byLabel.counts().reads().diskBytes());
  }

  /** The buckets of a metric, and of its counts by label. */
  public List<MetricBuckets> bucketsOf(MetricCounts metric) {
    LabelledCounts byLabel = labelled(metric.name());
    return byLabel == null
        ? List.of(metric.buckets())
        : List.of(metric.buckets(), byLabel.counts().buckets());
  }
}
