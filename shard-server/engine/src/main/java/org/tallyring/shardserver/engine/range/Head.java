package org.tallyring.shardserver.engine.range;

import java.util.List;
import java.util.function.LongUnaryOperator;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.shardserver.engine.bucket.BucketPages;
import org.tallyring.shardserver.engine.bucket.MetricBuckets;
import org.tallyring.shardserver.engine.counts.UncompressedBuckets;
import org.tallyring.shardserver.engine.deduplication.EventIds;
import org.tallyring.shardserver.engine.state.EvictionCost;
import org.tallyring.shardserver.engine.state.LabelledCounts;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.history.Feature;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.WindowLevel;

/**
 * The part of a range's state that a flush moves to history files: request ids, event ids, counts
 * by label, and the counts, values or sketches of closed buckets. Keys, open buckets and all-time
 * counts stay on the heap, until their namespace is evicted. Its record then belongs to the head
 * too.
 */
public final class Head {

  private static final long WEEK_MILLIS = 7 * 24 * 3_600_000L;

  // In a paging range, less than this stays in the namespace's record, where it needs no extra
  // read.
  private static final int MIN_RUN_IDS = 256;
  private static final long MIN_LAYER_BYTES = 32 << 10;

  /**
   * The heap of the buckets that are paged at once. A few journal bytes create each, so their
   * replay is slow.
   */
  private static final long BYTES_PER_PAGING = 64 << 10;

  /** The divisor for the part of the head that request ids must take to be flushed. */
  private static final int MIN_REQUEST_SHARE = 16;

  private final EngineState state;

  /**
   * The heap that deletions and evictions have frozen since the last flush began. It is not on disk
   * yet.
   */
  private long frozenEarlyBytes;

  Head(EngineState state) {
    this.state = state;
  }

  /** The approximate heap size of the head. Measures the changed namespaces. */
  public long bytes() {
    if (!state.history.isEnabled()) {
      return 0;
    }
    long bytes =
        frozenEarlyBytes + freezableRequestBytes() + state.namespaces.sizes().total().headBytes();
    for (NamespaceRestores.Restore restore : state.restores.all()) {
      bytes += bytes(restore.counts());
    }
    return bytes;
  }

  private long freezableRequestBytes() {
    return state.history.has(Feature.STORED_REQUESTS) ? state.sessions.freezableBytes() : 0;
  }

  /** The heap that {@link #freeze} would move into runs and layers. */
  long bytes(NamespaceCounts namespace) {
    EventIds ids = freezableIds(namespace);
    return (ids == null ? 0 : ids.freezableBytes())
        + freezableCountBytes(namespace, this::ifWorthLayers);
  }

  private @Nullable EventIds freezableIds(NamespaceCounts namespace) {
    EventIds ids = namespace.eventIds();
    return ids == null || (state.history.isPaging() && ids.headSize() < MIN_RUN_IDS) ? null : ids;
  }

  private boolean isWorthLayers(long bytes) {
    return !state.history.isPaging() || bytes >= MIN_LAYER_BYTES;
  }

  private long ifWorthLayers(long bytes) {
    return isWorthLayers(bytes) ? bytes : 0;
  }

  /** Counts the blobs of an evicted or restored namespace. */
  public void addFrozen(long bytes) {
    frozenEarlyBytes += bytes;
  }

  /** See {@link MetricBuckets#pageableBytes}. */
  long pageableBytes(NamespaceCounts namespace) {
    long bytes = 0;
    for (MetricCounts metric :
        state.history.isPaging() ? namespace.metrics() : List.<MetricCounts>of()) {
      for (MetricBuckets buckets : namespace.metricTable().bucketsOf(metric)) {
        bytes += buckets.flushing().pageableBytes(pageCutoffs(namespace, metric), state.history);
      }
    }
    return bytes;
  }

  /** Pages the buckets of a namespace that has just been written, if it has many new ones. */
  public void pageOutIfDue(NamespaceCounts namespace) {
    if (state.history.isPaging()
        && namespace.retention().takeAddedBuckets(MetricBuckets.BUCKETS_PER_PAGING)) {
      pageOut(namespace);
      state.namespaces.evictor().addEvicted(BYTES_PER_PAGING);
    }
  }

  /** Moves small closed buckets into pages, and pages into archives. Reads no file. */
  public void archive(NamespaceCounts namespace) {
    if (state.history.isPaging()) {
      pageOut(namespace);
      namespace.files().pages().forEach(BucketPages::compact);
    }
  }

  private void pageOut(NamespaceCounts namespace) {
    for (MetricCounts metric : namespace.metrics()) {
      ToLongFunction<WindowLevel> cutoffs = pageCutoffs(namespace, metric);
      metric.pageOut(cutoffs);
      LabelledCounts labelled = freezableLabels(namespace, metric);
      if (labelled != null) {
        labelled.counts().pageOut(cutoffs);
      }
    }
    namespace.retention().afterFreeze();
  }

  /** A window stays on the heap until it is final, so that sealing it reads no archive. */
  private ToLongFunction<WindowLevel> pageCutoffs(NamespaceCounts namespace, MetricCounts metric) {
    ToLongFunction<WindowLevel> closed = cutoffs(namespace, metric);
    long sealed = state.namespaces.sealedUntilMillis(namespace);
    return level -> Math.min(closed.applyAsLong(level), level.isWindow() ? sealed : Long.MAX_VALUE);
  }

  /** The heap of a namespace that flushes free, including a flush in progress. */
  public long flushableBytes(NamespaceCounts namespace) {
    EventIds ids = namespace.eventIds();
    long bytes =
        (ids == null ? 0 : ids.bytes())
            + freezableCountBytes(namespace, LongUnaryOperator.identity())
            + pageableBytes(namespace);
    for (MetricBuckets buckets : namespace.buckets()) {
      bytes += buckets.totals().frozenBytes();
    }
    return bytes;
  }

  private long freezableCountBytes(NamespaceCounts namespace, LongUnaryOperator counted) {
    long bytes = 0;
    for (MetricCounts metric : namespace.metrics()) {
      ToLongFunction<WindowLevel> cutoffs = cutoffs(namespace, metric);
      bytes +=
          counted.applyAsLong(metric.buckets().flushing().freezableBytes(cutoffs, state.history));
      LabelledCounts labelled = freezableLabels(namespace, metric);
      bytes += labelled == null ? 0 : counted.applyAsLong(labelled.freezableBytes(cutoffs));
    }
    return bytes;
  }

  /** Makes the head immutable and starts an empty one. No query result changes. */
  public void freeze() {
    if (!state.history.isEnabled()) {
      return;
    }
    // A file has a fixed cost, so a few request ids do not follow the rest of a large head.
    if (freezableRequestBytes() > bytes() / MIN_REQUEST_SHARE) {
      state.sessions.freeze();
    }
    state.namespaces.forFreezing().forEach(this::freeze);
    state.restores.all().forEach(restore -> freeze(restore.counts()));
    frozenEarlyBytes = 0;
  }

  private void freeze(NamespaceCounts namespace) {
    archive(namespace);
    EventIds ids = freezableIds(namespace);
    if (ids != null) {
      ids.freeze();
    }
    for (MetricCounts metric : namespace.metrics()) {
      ToLongFunction<WindowLevel> cutoffs = cutoffs(namespace, metric);
      if (isWorthLayers(metric.buckets().flushing().freezableBytes(cutoffs, state.history))) {
        metric.freeze(cutoffs, state.history, null);
      }
      LabelledCounts labelled = freezableLabels(namespace, metric);
      if (labelled != null && isWorthLayers(labelled.freezableBytes(cutoffs))) {
        labelled.freeze(cutoffs);
      }
    }
    namespace.retention().afterFreeze();
  }

  /**
   * Freezes the metrics that have a compressed head, before keys are deleted. A layer only has to
   * hide the keys, while such a head would have to be decompressed. Other heads are changed in
   * place, or each deletion would add a layer.
   */
  public void freezeCompressed(NamespaceCounts namespace) {
    if (EvictionCost.isPackableInFormat5(namespace)) {
      return;
    }
    if (state.history.isPaging()) {
      // Or the small buckets that queries have read would become layers.
      pageOut(namespace);
    }
    for (MetricCounts metric : namespace.metrics()) {
      ToLongFunction<WindowLevel> cutoffs = cutoffs(namespace, metric);
      if (metric.buckets().flushing().hasCompressedHead(cutoffs)
          && isWorthLayers(metric.buckets().flushing().freezableBytes(cutoffs, state.history))) {
        frozenEarlyBytes += metric.buckets().flushing().freezableBytes(cutoffs, state.history);
        metric.freeze(cutoffs, state.history, null);
      }
      LabelledCounts labelled = freezableLabels(namespace, metric);
      if (labelled != null
          && labelled.counts().buckets().flushing().hasCompressedHead(level -> Long.MAX_VALUE)
          && isWorthLayers(labelled.freezableBytes(cutoffs))) {
        frozenEarlyBytes += labelled.freezableBytes(cutoffs);
        labelled.freeze(cutoffs);
      }
    }
    namespace.retention().afterFreeze();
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

  private static long longestRuleSpan(NamespaceCounts namespace, MetricCounts metric) {
    long span = 0;
    for (ThresholdRule rule : namespace.definition().getRulesList()) {
      if (rule.getMetric().equals(metric.name()) && rule.getWhereCount() == 0) {
        span = Math.max(span, rule.getSpanMillis());
      }
    }
    return span;
  }

  /** For each level, the latest end of a bucket that is closed. */
  private ToLongFunction<WindowLevel> cutoffs(NamespaceCounts namespace, MetricCounts metric) {
    if (namespace.retention().watermarkMillis() == Long.MIN_VALUE) {
      return level -> Long.MIN_VALUE;
    }
    // A future-dated event must not close the windows whose rankings are being published.
    long now =
        isRestoring(namespace)
            ? namespace.retention().watermarkMillis()
            : Math.min(namespace.retention().watermarkMillis(), state.time.millis());
    long closed = now - UncompressedBuckets.SEAL_AFTER_MILLIS;
    long span = longestRuleSpan(namespace, metric);
    long quotaSpan = metric.quotaSpanMillis();
    ToLongFunction<WindowLevel> ofQuotas =
        level ->
            closed
                - Math.max(
                    quotaSpan > 0 && level == WindowLevel.DAY ? WEEK_MILLIS : quotaSpan,
                    level.compareTo(WindowLevel.DAY) >= 0 ? metric.quotaDatesMillis() : 0);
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
