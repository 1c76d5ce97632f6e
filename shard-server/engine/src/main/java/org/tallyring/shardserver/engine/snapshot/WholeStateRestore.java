package org.tallyring.shardserver.engine.snapshot;

import static org.tallyring.shardserver.engine.label.SnapshotChecks.require;

import java.util.ArrayList;
import java.util.List;
import org.tallyring.proto.internal.v1.NamespaceRestored;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.deduplication.SourcePositions;
import org.tallyring.shardserver.engine.range.EngineState;
import org.tallyring.shardserver.engine.range.NamespaceRestores;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.history.Blob;
import org.tallyring.shardserver.history.Feature;
import org.tallyring.shardserver.history.HistoryFiles;

/**
 * Stages a namespace from the backup of the same range. Slots stay, so its pages, layers and runs
 * are adopted without being decoded, which {@link NamespaceMerge} would have to do for every
 * bucket.
 */
public final class WholeStateRestore {

  private WholeStateRestore() {}

  /**
   * Applies a piece that has a whole state. As {@link NamespaceRestores} does, it ignores a
   * duplicate or invalid one.
   */
  public static void apply(EngineState state, NamespaceRestored piece) {
    if (state.restores.lastSequence(piece.getNamespaceUid()) > 0) {
      return;
    }
    try {
      stage(state, piece);
    } catch (RuntimeException invalid) {
      // No file was read, so every replay fails alike. The sender finds the restore missing.
    }
  }

  private static void stage(EngineState state, NamespaceRestored piece) {
    require(state.history.has(Feature.BLOBS), "the range has an older storage format");
    EngineState source =
        SnapshotReader.read(
            state.rangeId, List.of(piece.getPieces().toByteArray()), HistoryFiles.NONE);
    source.history.upgrade(state.history.format());
    NamespaceCounts saved = source.namespace(source.namespaces.all().iterator().next().uid());
    require(saved.name().equals(piece.getDefinition().getName()), "the keys are of another name");
    require(source.historyFiles().isEmpty(), "the state refers to the files of another cluster");
    List<Blob> blobs = saved.files().blobs();
    blobs.forEach(blob -> state.history.restoreBlobId(blob.id()));
    // Revision 0, so that the definition under which it will be served is always newer.
    NamespaceDefinition definition = piece.getDefinition().toBuilder().setRevision(0).build();
    NamespaceCounts counts =
        SnapshotReader.load(
            state, new PackedPieces(recordOf(saved, piece.getNamespaceUid()), definition), blobs);
    state.restores.restore(
        new NamespaceRestores.Restore(
            counts,
            piece.getSnapshot(),
            piece.getBasedOnRevision(),
            new long[] {piece.getSequence()}));
    // Counts of different namespaces are never added, so the larger bound holds for all.
    state.absoluteSum = Math.max(state.absoluteSum, source.absoluteSum);
    // Only a flush takes them off the heap, and a restore waits for one when the head is full.
    blobs.forEach(blob -> state.head.addFrozen(blob.length()));
  }

  /** Omits what no restore retains: the firing state of rules, and the fingerprints for an undo. */
  private static byte[] recordOf(NamespaceCounts saved, long uid) {
    List<byte[]> record = new ArrayList<>();
    ChunkWriter chunk = new ChunkWriter(Integer.MAX_VALUE, record::add);
    SnapshotWriter.cutRecord(saved)
        .forEachPiece(piece -> {
          SnapshotPiece.Builder copy = piece.toBuilder();
          if (piece.hasNamespace()) {
            copy.getNamespaceBuilder().setUid(uid);
          } else if (piece.hasSources()) {
            copy.getSourcesBuilder()
                .clearPositions()
                .addAllPositions(
                    SourcePositions.forRestore(
                        piece.getSources().getPositionsList(),
                        saved.history().has(Feature.RECOVERED_BATCHES)));
          }
          if (!piece.hasEvents()) {
            chunk.write(copy.build());
          }
        });
    chunk.end();
    return record.get(0);
  }
}
