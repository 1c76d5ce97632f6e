package org.tallyring.shardserver.engine.state;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.batch.RowBlock;
import org.tallyring.shardserver.engine.bucket.MetricBuckets;
import org.tallyring.shardserver.engine.bucket.StateSize;
import org.tallyring.shardserver.engine.event.EventLog;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.layer.History;
import org.tallyring.shardserver.engine.strategy.Strategy;

/** The counts by label of all labelled metrics in a namespace. */
public final class LabelledMetrics {

  private final Map<String, LabelledCounts> byName = new LinkedHashMap<>();

  /** Never read: the metrics themselves emit all events. */
  private final EventLog discardedEvents = new EventLog(0);

  /** The counts of a metric; null if it has no labels. */
  @Nullable LabelledCounts of(String metric) {
    return byName.get(metric);
  }

  /** Starts counting a metric by labels. */
  LabelledCounts add(
      List<String> labels,
      KeyTable keys,
      MetricCounts metric,
      MetricBuckets buckets,
      History history) {
    LabelledCounts counts = new LabelledCounts(labels, keys, metric, buckets, history);
    byName.put(metric.name(), counts);
    return counts;
  }

  /** Adds rows of a metric, if it has labels. */
  public void add(
      MetricCounts metric,
      long batch,
      long acceptedAtMillis,
      BatchColumns columns,
      RowBlock rows,
      int from,
      int to,
      RowBlock scratch) {
    LabelledCounts counts = byName.get(metric.name());
    if (counts != null) {
      counts.add(batch, acceptedAtMillis, columns, rows, from, to, scratch, discardedEvents);
    }
  }

  /** As {@link MetricCounts#swap}. */
  void swap(String metric, Strategy to, long watermarkMillis) {
    LabelledCounts counts = byName.get(metric);
    if (counts != null) {
      counts.counts().swap(to, watermarkMillis, /* whenFull= */ false, discardedEvents);
    }
  }

  void remove(String metric) {
    LabelledCounts counts = byName.remove(metric);
    if (counts != null) {
      counts.counts().buckets().discard();
    }
  }

  /** Required after buckets have expired or been compressed. */
  void dropCursors() {
    byName.values().forEach(each -> each.counts().writer().dropCursor());
  }

  void compact(long watermarkMillis) {
    byName.values().forEach(each -> each.counts().writer().compact(watermarkMillis));
  }

  /** Drops the buckets before the retention cutoffs. */
  void retire() {
    byName.values().forEach(LabelledCounts::retire);
  }

  /** The approximate heap size. */
  StateSize size() {
    StateSize size = StateSize.NONE;
    for (LabelledCounts each : byName.values()) {
      size = size.plus(each.size());
    }
    return size;
  }
}
