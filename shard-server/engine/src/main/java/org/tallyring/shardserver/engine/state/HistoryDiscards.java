package org.tallyring.shardserver.engine.state;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.tallyring.proto.internal.v1.DiscardedBucket;
import org.tallyring.proto.internal.v1.HistoryDiscarded;
import org.tallyring.proto.internal.v1.LayerReference;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.counts.SnapshotFormat;
import org.tallyring.shardserver.engine.deduplication.EventIds;
import org.tallyring.shardserver.engine.layer.Layer;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/**
 * Lists the state that is in history files, and discards the parts that an operator has abandoned.
 *
 * <p>A discard empties whole buckets, and expires all event ids up to a time. Dropping only the
 * unreadable layers would lose less, but the result would depend on when the range was flushed, and
 * a replay would reach a different state.
 */
public final class HistoryDiscards {

  private HistoryDiscards() {}

  /** The stored parts of all namespaces. */
  public static List<StoredPart> storedParts(EngineState state) {
    List<StoredPart> parts = new ArrayList<>();
    for (NamespaceCounts namespace : state.unpacked()) {
      for (MetricCounts metric : namespace.metrics()) {
        addLayers(namespace, metric, false, parts);
        LabelledCounts labelled = namespace.labelled(metric.name());
        if (labelled != null) {
          addLayers(namespace, labelled.counts(), true, parts);
        }
      }
      EventIds ids = namespace.eventIds();
      if (ids != null) {
        ids.references()
            .forEach(
                run ->
                    parts.add(
                        new StoredPart(
                            run.getFile(),
                            0,
                            0,
                            namespace.uid(),
                            namespace.name(),
                            "",
                            false,
                            null,
                            run.getNewestTick())));
      }
    }
    return parts;
  }

  private static void addLayers(
      NamespaceCounts namespace, MetricCounts counts, boolean labelled, List<StoredPart> parts) {
    for (BucketCounts bucket : counts.buckets().sorted()) {
      for (Layer layer : bucket.exact().layers()) {
        LayerReference stored = layer.reference();
        if (stored != null) {
          parts.add(
              new StoredPart(
                  stored.getFile(),
                  stored.getOffset(),
                  stored.getLength(),
                  namespace.uid(),
                  namespace.name(),
                  counts.name(),
                  labelled,
                  bucket.interval(),
                  0));
        }
      }
    }
  }

  /** The journal entry that discards some parts. */
  public static HistoryDiscarded entryFor(List<StoredPart> parts) {
    HistoryDiscarded.Builder entry = HistoryDiscarded.newBuilder();
    for (StoredPart part : parts) {
      long uid = part.namespaceUid();
      Interval bucket = part.bucket();
      if (bucket == null) {
        entry.putEventIdsUntil(
            uid, Math.max(part.newestTick(), entry.getEventIdsUntilOrDefault(uid, 0)));
      } else {
        entry
            .addBucketsBuilder()
            .setNamespaceUid(uid)
            .setMetric(part.metric())
            .setLabelled(part.labelled())
            .setWindow(SnapshotFormat.numberOf(bucket.level()))
            .setStartMillis(bucket.startMillis());
      }
    }
    return entry.build();
  }

  /**
   * Applies a discard. It reads no file, and skips state that has expired or was deleted.
   *
   * @param batch an unused batch number
   */
  public static void apply(EngineState state, HistoryDiscarded entry, long batch) {
    Set<Long> affected = new HashSet<>(entry.getEventIdsUntilMap().keySet());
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
    for (DiscardedBucket bucket : entry.getBucketsList()) {
      if (bucket.getNamespaceUid() == namespace.uid()) {
        discard(state, namespace, bucket, batch);
      }
    }
    namespace.afterFreeze();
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
        state.journalTimeMillis,
        Namespaces.latenessMillis(namespace.definition()),
        state.events);
  }
}
