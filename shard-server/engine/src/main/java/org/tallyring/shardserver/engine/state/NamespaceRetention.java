package org.tallyring.shardserver.engine.state;

import java.util.List;
import java.util.function.Consumer;
import org.tallyring.shardserver.engine.bucket.MetricBuckets;
import org.tallyring.shardserver.engine.counts.RetentionCutoffs;
import org.tallyring.shardserver.engine.counts.UncompressedBuckets;
import org.tallyring.shardserver.engine.strategy.Strategy;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.KeptBuckets;
import org.tallyring.topology.window.WindowLevel;

/**
 * Advances the watermark of a namespace, and expires and compresses the buckets behind it. All
 * metrics of the namespace share its retention cutoffs and its compression queue.
 */
public final class NamespaceRetention {

  private final NamespaceCounts namespace;
  private final RetentionCutoffs edges = new RetentionCutoffs();
  private final UncompressedBuckets uncompressed = new UncompressedBuckets();
  private long watermarkMillis = Long.MIN_VALUE;
  private long expiryMillis = Long.MIN_VALUE;

  NamespaceRetention(NamespaceCounts namespace) {
    this.namespace = namespace;
  }

  /** The highest event time seen. */
  public long watermarkMillis() {
    return watermarkMillis;
  }

  /** The event time by which buckets and keys expire: the watermark, as far as it is confirmed. */
  public long expiryMillis() {
    return expiryMillis;
  }

  public RetentionCutoffs edges() {
    return edges;
  }

  MetricBuckets newBuckets(Strategy strategy) {
    return new MetricBuckets(edges, uncompressed, strategy.storedWidth().in(namespace.calendar()));
  }

  void restore(long restoredWatermark, long unconfirmedMillis) {
    watermarkMillis = restoredWatermark;
    expiryMillis = restoredWatermark - unconfirmedMillis;
  }

  /**
   * Merges another range's watermark and retention cutoffs, so that only the period that both
   * retain stays.
   *
   * @param keptFromMillis a cutoff for each of {@link RetentionCutoffs#LEVELS}
   */
  public void keepLess(
      long otherWatermarkMillis, long unconfirmedMillis, List<Long> keptFromMillis) {
    watermarkMillis = Math.max(watermarkMillis, otherWatermarkMillis);
    expiryMillis = Math.max(expiryMillis, otherWatermarkMillis - unconfirmedMillis);
    for (int i = 0; i < RetentionCutoffs.LEVELS.length; i++) {
      WindowLevel level = RetentionCutoffs.LEVELS[i];
      edges.restore(level, Math.max(edges.of(level), keptFromMillis.get(i)));
    }
    edges.advance(namespace.definition(), namespace.calendar(), expiryMillis);
    dropRetired();
  }

  /**
   * The retention cutoff that a metric's level would have after a batch with this highest event
   * time.
   */
  public long edgeAfter(long highestTimeMillis, String metric, WindowLevel level) {
    long after = Math.max(expiryMillis, highestTimeMillis);
    long namespaceCutoff = edges.of(level, namespace.definition(), namespace.calendar(), after);
    MetricCounts counts = namespace.metric(metric);
    MetricBuckets buckets =
        counts == null
            ? new MetricBuckets(edges, uncompressed, namespace.bucketWidth(metric))
            : counts.buckets();
    return buckets.edge(level, namespaceCutoff);
  }

  /** The retained periods of a metric at an interval's level and the coarser ones. */
  public KeptBuckets kept(String metric, Interval interval) {
    MetricCounts counts = namespace.metric(metric);
    long next = watermarkMillis == Long.MIN_VALUE ? Long.MIN_VALUE : watermarkMillis + 1;
    KeptBuckets kept = KeptBuckets.EVERYTHING;
    for (WindowLevel level : WindowLevel.values()) {
      if (level.compareTo(interval.level()) >= 0) {
        long from =
            counts == null
                ? edges.of(level)
                : counts.reads().keptFrom(level, interval.width(), next);
        if (from != Long.MIN_VALUE) {
          kept = kept.butOf(level, interval.width().endAtOrAfter(level, from));
        }
      }
    }
    return kept;
  }

  /**
   * Advances the watermark within a batch, without compressing. {@link #advanceWatermark} must
   * follow.
   */
  public void expireFor(long timeMillis) {
    if (timeMillis > watermarkMillis) {
      raiseWatermark(timeMillis);
      retire();
    }
  }

  /** Advances the watermark, and expires and compresses the buckets behind it. */
  public void advanceWatermark(long timeMillis) {
    raiseWatermark(timeMillis);
    retire();
    seal();
    for (MetricCounts metric : namespace.metrics()) {
      metric.writer().compact(watermarkMillis);
    }
    LabelledMetrics labelled = namespace.metricTable().labelledMetrics();
    if (labelled != null) {
      labelled.compact(watermarkMillis);
    }
  }

  private void raiseWatermark(long timeMillis) {
    watermarkMillis = Math.max(watermarkMillis, timeMillis);
    // A batch without an event time has not fetched the buckets that an expiry of keys reads.
    if (timeMillis != Long.MIN_VALUE) {
      expiryMillis =
          Math.max(
              expiryMillis,
              Math.min(watermarkMillis, namespace.history().time().expiryLimitMillis()));
    }
  }

  /**
   * Lets increments from a time on count, although a wrong clock has put the watermark far beyond
   * it. The counts of later times stay in their buckets, and what has expired stays expired.
   */
  public void rewind(long timeMillis) {
    forEachMetric(metric -> metric.reopen(timeMillis));
    edges.rewind(namespace.calendar(), timeMillis);
    lowerWatermark(timeMillis);
  }

  /** The part of {@link #rewind} that suffices if the later times have expired nothing. */
  public void lowerWatermark(long timeMillis) {
    watermarkMillis = timeMillis;
    expiryMillis = Math.min(expiryMillis, timeMillis);
    forEachMetric(metric -> metric.lowerWatermark(timeMillis));
    namespace.metrics().forEach(metric -> metric.revisions().invalidateResults());
    namespace.thresholds().spans().forEach(rule -> rule.rewind(timeMillis));
  }

  private void forEachMetric(Consumer<MetricCounts> action) {
    for (MetricCounts metric : namespace.metrics()) {
      action.accept(metric);
      LabelledCounts byLabel = namespace.labelled(metric.name());
      if (byLabel != null) {
        action.accept(byLabel.counts());
      }
    }
  }

  /**
   * Advances the retention cutoffs and drops expired buckets, about once per minute of event time.
   */
  void retire() {
    if (edges.advance(namespace.definition(), namespace.calendar(), expiryMillis)) {
      dropRetired();
    }
  }

  private void dropRetired() {
    uncompressed.retire(edges);
    for (MetricCounts metric : namespace.metrics()) {
      metric.writer().dropCursor();
      metric.buckets().retire();
      namespace.thresholds().retire(metric);
    }
    LabelledMetrics labelled = namespace.metricTable().labelledMetrics();
    if (labelled != null) {
      labelled.dropCursors();
      labelled.retire();
    }
  }

  /** Compresses some of the buckets behind the watermark; false if none was due. */
  public boolean seal() {
    boolean any = uncompressed.compress(watermarkMillis);
    if (any) {
      namespace.metrics().forEach(metric -> metric.writer().dropCursor());
      LabelledMetrics labelled = namespace.metricTable().labelledMetrics();
      if (labelled != null) {
        labelled.dropCursors();
      }
    }
    return any;
  }

  /** Removes the buckets that a flush has emptied from the compression queue. */
  public void afterFreeze() {
    uncompressed.removeCompressed();
  }

  /** See {@link UncompressedBuckets#takeAdded}. */
  public boolean takeAddedBuckets(int atLeast) {
    return uncompressed.takeAdded(atLeast);
  }
}
