package org.tallyring.shardserver.engine.range;

import java.util.ArrayList;
import java.util.List;
import org.tallyring.shardserver.engine.deduplication.EventIds;
import org.tallyring.shardserver.engine.state.MetricCounters;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.shardserver.engine.state.MetricSummary;
import org.tallyring.shardserver.engine.state.NamespaceCounts;

/**
 * The statistics of one namespace in one range, for operators.
 *
 * @param watermarkMillis {@link Long#MIN_VALUE} if there is none
 * @param eventIdDiskBytes -1 if no increment has had an event id
 */
public record NamespaceReport(
    String name,
    long keys,
    long watermarkMillis,
    long eventIdDiskBytes,
    List<MetricSummary> summaries,
    List<MetricCounters> counters) {

  static NamespaceReport of(NamespaceCounts namespace, boolean withSummaries) {
    // Reports outlive evicted namespaces, so they share their strings.
    String name = namespace.name().intern();
    List<MetricSummary> summaries = new ArrayList<>();
    List<MetricCounters> counters = new ArrayList<>();
    for (MetricCounts metric : namespace.metrics()) {
      String metricName = metric.name().intern();
      if (withSummaries) {
        summaries.add(
            new MetricSummary(
                name, metricName, metric.strategy().name(), namespace.metricTable().stats(metric)));
      }
      counters.add(
          new MetricCounters(
              namespace.uid(),
              name,
              metricName,
              metric.writer().hits(),
              metric.writer().prunedEver(),
              metric.writer().lateIncrements(),
              metric.writer().beyondRetention()));
    }
    EventIds ids = namespace.eventIds();
    return new NamespaceReport(
        name,
        namespace.keys().keyCount(),
        namespace.retention().watermarkMillis(),
        ids == null ? -1 : ids.diskBytes(),
        List.copyOf(summaries),
        List.copyOf(counters));
  }
}
