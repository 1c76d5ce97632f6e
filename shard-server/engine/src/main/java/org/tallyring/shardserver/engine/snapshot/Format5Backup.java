package org.tallyring.shardserver.engine.snapshot;

import com.google.common.hash.Hashing;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;
import org.tallyring.proto.internal.v1.SnapshotHead;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.counts.MetricBuckets;
import org.tallyring.shardserver.engine.state.EngineState;
import org.tallyring.shardserver.engine.state.EvictionCost;
import org.tallyring.shardserver.engine.state.HeldNamespace;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.history.Blob;
import org.tallyring.shardserver.history.StorageFormat;

/**
 * Captures a namespace in storage format 5, because the CLI of 0.5.0 restores a backup with its own
 * engine. Pages become buckets, and each blob becomes a file whose id is a hash of its bytes.
 */
public final class Format5Backup {

  private final CapturedSnapshot record;
  private final List<Blob> blobs;
  private final NamespaceDefinition definition;

  private Format5Backup(NamespaceCounts namespace) {
    namespace.buckets().forEach(MetricBuckets::pageIn);
    record = SnapshotWriter.cutRecord(namespace);
    blobs = namespace.files().blobs();
    definition = namespace.definition();
  }

  /**
   * Captures a range that has only one of its namespaces.
   *
   * @param blobFiles receives the blobs by their new ids, while the result is written
   */
  public static CapturedSnapshot cut(
      EngineState state, HeldNamespace held, int maxChunkBytes, Map<Long, Blob> blobFiles) {
    CapturedSnapshot.Parts parts = new CapturedSnapshot.Parts();
    parts.now(
        SnapshotPiece.newBuilder()
            .setHead(
                SnapshotHead.newBuilder()
                    .setFormat(StorageFormat.V5)
                    .setRangeId(state.rangeId)
                    .setAbsoluteSum(state.absoluteSum))
            .build());
    NamespaceCounts counts = held.counts();
    if (counts != null && counts.size().bytes() > EvictionCost.MAX_BYTES) {
      Format5Backup frozen = new Format5Backup(counts);
      parts.later(pieces -> frozen.write(pieces, parts.files, blobFiles));
    } else {
      Supplier<NamespaceCounts> copy = state.namespaces.copy(held);
      parts.later(pieces -> new Format5Backup(copy.get()).write(pieces, parts.files, blobFiles));
    }
    return new CapturedSnapshot(parts, maxChunkBytes);
  }

  private void write(Consumer<SnapshotPiece> pieces, Set<Long> files, Map<Long, Blob> blobFiles) {
    Map<Long, Long> ids = new HashMap<>();
    for (Blob blob : blobs) {
      // Positive, and far above the ids of ledgers.
      long id = (Hashing.sha256().hashBytes(blob.readAll()).asLong() | Long.MIN_VALUE) >>> 1;
      ids.put(blob.id(), id);
      blobFiles.put(id, blob);
    }
    record.forEachPiece(
        piece -> {
          if (!piece.hasPages() && !piece.hasEvents()) {
            pieces.accept(convert(piece, file -> ids.getOrDefault(file, file)));
          }
        });
    files.addAll(record.files());
  }

  private SnapshotPiece convert(SnapshotPiece piece, LongUnaryOperator fileIds) {
    SnapshotPiece.Builder copy = piece.toBuilder();
    if (piece.hasNamespace()) {
      copy.getNamespaceBuilder().setDefinition(definition).clearPurgedDeletions();
    } else if (piece.hasLayers()) {
      copy.getLayersBuilder()
          .getLayersBuilderList()
          .forEach(layer -> layer.setFile(fileIds.applyAsLong(layer.getFile())));
    } else if (piece.hasEventIdRun()) {
      copy.getEventIdRunBuilder().setFile(fileIds.applyAsLong(piece.getEventIdRun().getFile()));
    }
    return copy.build();
  }
}
