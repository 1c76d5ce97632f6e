package org.tallyring.shardserver.engine.state;

import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.shardserver.engine.counts.UncompressedBuckets;
import org.tallyring.shardserver.engine.deduplication.EventIds;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.WindowLevel;

/**
 * The part of a range's state that a flush moves to history files: event ids, counts by label, and
 * the counts, values or sketches of closed buckets. Keys, open buckets and all-time counts stay on
 * the heap.
 */
public final class Head {

  private static final long WEEK_MILLIS = 7 * 24 * 3_600_000L;

  private final EngineState state;

  /** The heap that deletions have frozen since the last flush began. It is not on disk yet. */
  private long frozenEarlyBytes;

  Head(EngineState state) {
    this.state = state;
  }

  /** The approximate heap size of the head. Visits the buckets of changed namespaces. */
  public long bytes() {
    if (!state.history.isEnabled()) {
      return 0;
    }
    long bytes = frozenEarlyBytes + state.namespaces.total().headBytes();
    for (NamespaceRestores.Restore restore : state.restores.all()) {
      bytes += bytes(restore.counts());
    }
    return bytes;
  }

  long bytes(NamespaceCounts namespace) {
    EventIds ids = namespace.eventIds();
    return (ids == null ? 0 : ids.freezableBytes()) + freezableCountBytes(namespace);
  }

  /** The heap of a namespace that flushes free, including a flush in progress. */
  public long flushableBytes(NamespaceCounts namespace) {
    EventIds ids = namespace.eventIds();
    long bytes = (ids == null ? 0 : ids.bytes()) + freezableCountBytes(namespace);
    for (MetricCounts metric : namespace.metrics()) {
      LabelledCounts labelled = namespace.labelled(metric.name());
      bytes +=
          metric.buckets().frozenBytes()
              + (labelled == null ? 0 : labelled.counts().buckets().frozenBytes());
    }
    return bytes;
  }

  private long freezableCountBytes(NamespaceCounts namespace) {
    long bytes = 0;
    for (MetricCounts metric : namespace.metrics()) {
      bytes += metric.buckets().freezableBytes(cutoffs(namespace, metric), state.history);
      LabelledCounts labelled = freezableLabels(namespace, metric);
      bytes += labelled == null ? 0 : labelled.freezableBytes(cutoffs(namespace, metric));
    }
    return bytes;
  }

  /** Makes the head immutable and starts an empty one. No query result changes. */
  public void freeze() {
    if (!state.history.isEnabled()) {
      return;
    }
    frozenEarlyBytes = 0;
    for (NamespaceCounts namespace : state.unpacked()) {
      if (!state.namespaces.isLarge(namespace) && !isRestoring(namespace)) {
        continue;
      }
      state.namespaces.forWriting(namespace.uid());
      EventIds ids = namespace.eventIds();
      if (ids != null) {
        ids.freeze();
      }
      for (MetricCounts metric : namespace.metrics()) {
        metric.freeze(cutoffs(namespace, metric), state.history, null);
        LabelledCounts labelled = freezableLabels(namespace, metric);
        if (labelled != null) {
          labelled.freeze(cutoffs(namespace, metric));
        }
      }
      namespace.afterFreeze();
    }
  }

  /**
   * Freezes the metrics that have a compressed head, before keys are deleted. A layer only has to
   * hide the keys, while such a head would have to be decompressed. Other heads are changed in
   * place, or each deletion would add a layer.
   */
  void freezeCompressed(NamespaceCounts namespace) {
    if (!state.namespaces.isLarge(namespace)) {
      return;
    }
    for (MetricCounts metric : namespace.metrics()) {
      ToLongFunction<WindowLevel> cutoffs = cutoffs(namespace, metric);
      if (metric.buckets().hasCompressedHead(cutoffs)) {
        frozenEarlyBytes += metric.buckets().freezableBytes(cutoffs, state.history);
        metric.freeze(cutoffs, state.history, null);
      }
      LabelledCounts labelled = freezableLabels(namespace, metric);
      if (labelled != null
          && labelled.counts().buckets().hasCompressedHead(level -> Long.MAX_VALUE)) {
        frozenEarlyBytes += labelled.freezableBytes(cutoffs);
        labelled.freeze(cutoffs);
      }
    }
    namespace.afterFreeze();
  }

  private @Nullable LabelledCounts freezableLabels(NamespaceCounts namespace, MetricCounts metric) {
    LabelledCounts labelled = namespace.labelled(metric.name());

    return labelled == null || (isRestoring(namespace) && labelled.sets().isPositional())
        ? null
        : labelled;
  }

  private boolean isRestoring(NamespaceCounts namespace) {
    return state.namespaces.find(namespace.uid()) == null;
  }

  /** For each level, the latest end of a bucket that is closed. */
  private ToLongFunction<WindowLevel> cutoffs(NamespaceCounts namespace, MetricCounts metric) {
    if (namespace.watermarkMillis() == Long.MIN_VALUE) {
      return level -> Long.MIN_VALUE;
    }
    // A future-dated event must not close the windows whose rankings are being published.
    long now =
        isRestoring(namespace)
            ? namespace.watermarkMillis()
            : Math.min(namespace.watermarkMillis(), state.journalTimeMillis);
    long closed = now - UncompressedBuckets.SEAL_AFTER_MILLIS;
    long span =
        namespace.definition().getRulesList().stream()
            .filter(rule -> rule.getMetric().equals(metric.name()) && rule.getWhereCount() == 0)
            .mapToLong(ThresholdRule::getSpanMillis)
            .max()
            .orElse(0);
    long quotaSpan = metric.quotaSpanMillis();
    ToLongFunction<WindowLevel> ofQuotas =
        level -> closed - (quotaSpan > 0 && level == WindowLevel.DAY ? WEEK_MILLIS : quotaSpan);
    if (span == 0) {
      return ofQuotas;
    }
    // A rule reads its span on every increment, including the buckets that it subtracts from the
    // coarser bucket at the span's start.
    BucketWidth width = metric.buckets().width();
    return level ->
        Math.min(
            ofQuotas.applyAsLong(level),
            width.start(
                switch (level) {
                  case MINUTE -> WindowLevel.HOUR;
                  case HOUR -> WindowLevel.DAY;
                  case DAY, MONTH, ALL -> WindowLevel.MONTH;
                },
                closed - span));
  }
}
