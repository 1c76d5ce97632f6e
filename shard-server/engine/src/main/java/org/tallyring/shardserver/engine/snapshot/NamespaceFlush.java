package org.tallyring.shardserver.engine.snapshot;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.DeletedNames;
import org.tallyring.proto.internal.v1.SnapshotLayers;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.deduplication.EventIds;
import org.tallyring.shardserver.engine.deduplication.FrozenEventIds;
import org.tallyring.shardserver.engine.layer.Layer;
import org.tallyring.shardserver.engine.layer.LayerFlush;
import org.tallyring.shardserver.engine.range.RangeNamespaces;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.engine.state.NamespaceFiles;
import org.tallyring.shardserver.history.Blob;
import org.tallyring.shardserver.history.Feature;
import org.tallyring.topology.name.KeyRules;

/**
 * One loaded namespace in a {@link RangeCheckpoint}: its references before and after the flush, if
 * any.
 */
final class NamespaceFlush {

  private final NamespaceCounts namespace;
  private final LayerFlush layers;
  private final boolean flushes;
  private final CapturedSnapshot.Parts parts;
  private final boolean hasReferences;
  private final boolean ownsFiles;
  private final int deletions;
  private final int purgedBefore;
  private final List<Blob> archives;
  private final List<List<Layer>> buckets = new ArrayList<>();
  private final @Nullable FrozenEventIds eventIds;

  /**
   * Freezes the references.
   *
   * @param layers before storage format 6, shared with the other namespaces
   */
  NamespaceFlush(
      NamespaceCounts namespace, LayerFlush layers, boolean flushes, CapturedSnapshot.Parts parts) {
    NamespaceFiles files = namespace.files();
    EventIds ids = namespace.eventIds();
    this.namespace = namespace;
    this.layers = layers;
    this.flushes = flushes;
    this.parts = parts;
    this.hasReferences = flushes && !files.isEmpty();
    this.ownsFiles = namespace.history().has(Feature.BLOBS);
    this.deletions = namespace.deletedKeys().count();
    this.purgedBefore = files.purgedDeletions();
    this.archives = files.archives();
    this.eventIds = ids == null ? null : ids.frozen();
    if (flushes) {
      files.setFlushing(hasReferences);
    }
  }

  /**
   * Purges without an erasure if that is free, or if only deleted keys or files of an older format
   * keep the namespace from being evicted.
   *
   * @param maxBytes limits the heap of a namespace with older files, which the rewrite needs once
   *     more
   * @return how much of that limit it takes
   */
  long purgeEarly(long maxBytes) {
    if (!ownsFiles || !hasReferences || purgedBefore == deletions) {
      return 0;
    }
    if (namespace.files().layers().stream().allMatch(layer -> layer.reference() == null)) {
      layers.purge();
    } else if (namespace.files().awaitsPurge()) {
      long bytes = purgedBefore == NamespaceFiles.NEVER_PURGED ? namespace.size().bytes() : 0;
      if (bytes <= maxBytes) {
        layers.purge();
        return bytes;
      }
    }
    return 0;
  }

  /** Adds a bucket, and returns its layers. */
  List<Layer> add(BucketCounts bucket) {
    if (flushes) {
      bucket.exact().unshareLayers();
    }
    List<Layer> ofBucket = bucket.exact().layers();
    if (!ofBucket.isEmpty()) {
      buckets.add(ofBucket);
      layers.add(bucket.level(), ofBucket);
    }
    return ofBucket;
  }

  @Nullable FrozenEventIds eventIds() {
    return eventIds;
  }

  List<Layer> flushed(List<Layer> before) {
    return before.isEmpty() ? before : layers.apply(before);
  }

  /** The blobs that the namespace refers to after the flush. */
  List<Blob> blobs() {
    return NamespaceFiles.blobs(
        archives,
        buckets.stream().flatMap(before -> flushed(before).stream()).toList(),
        eventIds == null ? List.of() : eventIds.blobs());
  }

  /** {@link NamespaceFiles#purgedDeletions} after the flush. */
  int purgedDeletions() {
    return ownsFiles && layers.hasPurged() ? deletions : purgedBefore;
  }

  /** Notes that the snapshot refers to a file. The piece of a blob names its shared file. */
  void name(long file) {
    if (!Blob.isBlob(file)) {
      parts.files.add(file);
    }
  }

  /** If not, the namespace can be evicted meanwhile, and must not be kept on the heap. */
  boolean needsInstall() {
    return hasReferences;
  }

  void install(RangeNamespaces namespaces) {
    if (!hasReferences) {
      return;
    }
    namespace.buckets().forEach(each -> each.flushing().install(layers));
    if (eventIds != null) {
      eventIds.install();
    }
    if (!layers.skippedFiles()) {
      namespace.deletedKeys().dropNames(deletions);
    }
    namespace.files().setPurgedDeletions(purgedDeletions());
    namespace.files().setFlushing(false);
    namespaces.flushed(namespace);
  }

  /** Writes the keys that a metric's layers still hide. An erasure requires omitting all others. */
  void addDeletedNames(int metricIndex, List<DeletedNames> names, int maxContentBytes) {
    int perPiece = maxContentBytes / (KeyRules.MAX_LENGTH + 3);
    parts.later(pieces -> {
      if (flushes && !layers.skippedFiles()) {
        return;
      }
      for (DeletedNames deleted : names) {
        SnapshotPiece.Builder piece = SnapshotPiece.newBuilder();
        SnapshotLayers.Builder content = piece.getLayersBuilder().setMetricIndex(metricIndex);
        content.setDeleted(deleted.toBuilder().clearKeys());
        pieces.accept(piece.build());
        for (List<ByteString> keys : Lists.partition(deleted.getKeysList(), perPiece)) {
          content.setDeleted(
              DeletedNames.newBuilder().setNumber(deleted.getNumber()).addAllKeys(keys));
          pieces.accept(piece.build());
        }
      }
    });
  }
}
