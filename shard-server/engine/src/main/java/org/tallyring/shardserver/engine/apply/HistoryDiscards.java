package org.tallyring.shardserver.engine.apply;

import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.tallyring.proto.internal.v1.DiscardedArchive;
import org.tallyring.proto.internal.v1.DiscardedBucket;
import org.tallyring.proto.internal.v1.HistoryDiscarded;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.counts.SnapshotFormat;
import org.tallyring.shardserver.engine.deduplication.EventIdTable;
import org.tallyring.shardserver.engine.deduplication.EventIds;
import org.tallyring.shardserver.engine.range.EngineState;
import org.tallyring.shardserver.engine.range.HeldNamespace;
import org.tallyring.shardserver.engine.range.NamespaceReport;
import org.tallyring.shardserver.engine.state.LabelledCounts;
import org.tallyring.shardserver.engine.state.MetricCounters;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.engine.strategy.StrategySwap.CountedSince;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/**
 * Discards the {@link StoredParts} that an operator has abandoned.
 *
 * <p>A discard empties whole buckets, and expires all event ids or request ids up to a time.
 * Dropping only the unreadable layers would lose less, but the result would depend on when the
 * range was flushed, and a replay would reach a different state.
 */
public final class HistoryDiscards {

  private HistoryDiscards() {}

  /** The journal entry that discards some parts. */
  public static HistoryDiscarded entryFor(List<StoredPart> parts) {
    HistoryDiscarded.Builder entry = HistoryDiscarded.newBuilder();
    for (StoredPart part : parts) {
      long uid = part.namespaceUid();
      switch (part.kind()) {
        case RECORD -> entry.addNamespaceUids(uid);
        case ARCHIVE ->
            entry
                .addArchivesBuilder()
                .setNamespaceUid(uid)
                .setMetric(part.metric())
                .setEndMillis(part.endMillis());
        case LAYER -> {
          Interval bucket = Objects.requireNonNull(part.bucket());
          entry
              .addBucketsBuilder()
              .setNamespaceUid(uid)
              .setMetric(part.metric())
              .setLabelled(part.labelled())
              .setWindow(SnapshotFormat.numberOf(bucket.level()))
              .setStartMillis(bucket.startMillis());
        }
        case REQUEST_IDS ->
            entry.setRequestIdsUntilMillis(
                Math.max(part.endMillis(), entry.getRequestIdsUntilMillis()));
        case EVENT_IDS ->
            entry.putEventIdsUntil(
                uid,
                Math.max(
                    EventIdTable.tickOf(part.endMillis() - 1),
                    entry.getEventIdsUntilOrDefault(uid, 0)));
      }
    }
    return entry.build();
  }

  /**
   * Applies a discard. It reads none of its parts, and skips state that has expired or was deleted.
   *
   * @param batch an unused batch number
   */
  public static void apply(EngineState state, HistoryDiscarded entry, long batch) {
    entry.getNamespaceUidsList().forEach(uid -> reset(state, uid));
    if (entry.getRequestIdsUntilMillis() != 0) {
      state.sessions.discardRequests(entry.getRequestIdsUntilMillis());
    }
    Set<Long> affected = new HashSet<>(entry.getEventIdsUntilMap().keySet());
    entry.getArchivesList().forEach(archive -> affected.add(archive.getNamespaceUid()));
    entry.getBucketsList().forEach(bucket -> affected.add(bucket.getNamespaceUid()));
    for (HeldNamespace held : state.namespaces.all()) {
      if (affected.contains(held.uid())) {
        apply(state, state.namespaces.forWriting(held.uid(), held.name()), entry, batch);
      }
    }
    state.restores.all().forEach(restore -> apply(state, restore.counts(), entry, batch));
  }

  private static void apply(
      EngineState state, NamespaceCounts namespace, HistoryDiscarded entry, long batch) {
    EventIds ids = namespace.eventIds();
    if (ids != null && entry.containsEventIdsUntil(namespace.uid())) {
      ids.expireUntil(entry.getEventIdsUntilOrThrow(namespace.uid()));
    }
    for (DiscardedArchive archive : entry.getArchivesList()) {
      MetricCounts metric =
          archive.getNamespaceUid() == namespace.uid()
              ? namespace.metric(archive.getMetric())
              : null;
      if (metric != null) {
        metric.discardUntil(archive.getEndMillis());
        LabelledCounts labelled = namespace.labelled(metric.name());
        if (labelled != null) {
          labelled.counts().discardUntil(archive.getEndMillis());
        }
      }
    }
    for (DiscardedBucket bucket : entry.getBucketsList()) {
      if (bucket.getNamespaceUid() == namespace.uid()) {
        discard(state, namespace, bucket, batch);
      }
    }
    namespace.retention().afterFreeze();
  }

  /** Empties a namespace. Its results then report that they lack the counts up to now. */
  private static void reset(EngineState state, long uid) {
    HeldNamespace held = state.namespaces.find(uid);
    if (held == null) {
      return;
    }
    NamespaceReport lost = held.briefReport();
    long since = Math.max(state.time.millis(), lost.watermarkMillis()) + 1;
    NamespaceCounts empty = new NamespaceCounts(uid, held.name(), state.history);
    empty.restore(
        held.definition(),
        lost.watermarkMillis(),
        lost.watermarkMillis() - Math.min(lost.watermarkMillis(), state.time.expiryLimitMillis()));
    for (MetricCounters counters : lost.counters()) {
      MetricCounts metric = empty.metricTable().forWriting(counters.metric());
      metric.restoreStrategy(new CountedSince(since, since), counters.hits(), counters.pruned());
      // Aggregators drop cached results when the number of corrections rises. The old one is lost,
      // but far lower than a time.
      metric.restore(state.time.millis(), counters.lateIncrements(), counters.beyondRetention());
    }
    state.namespaces.put(empty);
    state.redefinitions++;
  }

  private static void discard(
      EngineState state, NamespaceCounts namespace, DiscardedBucket lost, long batch) {
    WindowLevel level = SnapshotFormat.levelOf(lost.getWindow());
    MetricCounts metric = namespace.metric(lost.getMetric());
    BucketCounts bucket =
        metric == null ? null : metric.buckets().find(level, lost.getStartMillis());
    if (metric == null || bucket == null) {
      return;
    }
    LabelledCounts labelled = namespace.labelled(metric.name());
    if (labelled != null) {
      // Even if only the metric's own counts are lost: counts by label must never exceed them.
      labelled.counts().discard(level, lost.getStartMillis());
    }
    if (!lost.getLabelled()) {
      metric.discard(level, lost.getStartMillis());
    }
    // No count of the range can exceed the sum of its absolute deltas.
    metric.markInexact(
        bucket,
        metric.keepsValues() ? Long.MAX_VALUE : Math.max(1, state.absoluteSum),
        batch,
        state.time.millis(),
        Namespaces.latenessMillis(namespace.definition()),
        state.events);
  }
}
