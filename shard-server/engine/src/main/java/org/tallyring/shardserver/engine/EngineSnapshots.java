package org.tallyring.shardserver.engine;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.range.EngineState;
import org.tallyring.shardserver.engine.range.HeldNamespace;
import org.tallyring.shardserver.engine.snapshot.CapturedSnapshot;
import org.tallyring.shardserver.engine.snapshot.RangeCheckpoint;
import org.tallyring.shardserver.engine.snapshot.SnapshotReader;
import org.tallyring.shardserver.engine.snapshot.SnapshotWriter;
import org.tallyring.shardserver.engine.snapshot.StateComparison;
import org.tallyring.shardserver.engine.snapshot.StateDifferences;

/** Takes snapshots of a range's applied state. Confined to the range's writer. */
public final class EngineSnapshots {

  private final EngineState state;

  EngineSnapshots(EngineState state) {
    this.state = state;
  }

  /**
   * Captures the whole state, including the contents of its history files. Another thread can
   * serialize it while this engine continues.
   *
   * @param maxChunkBytes at least {@value SnapshotWriter#MIN_CHUNK_BYTES}
   */
  public CapturedSnapshot capture(int maxChunkBytes) {
    return SnapshotWriter.cut(state, maxChunkBytes);
  }

  /**
   * Serializes the whole state.
   *
   * @param maxChunkBytes at least {@value SnapshotWriter#MIN_CHUNK_BYTES}
   * @return chunks of length-delimited {@code SnapshotPiece}s; no piece spans two chunks
   * @throws IllegalArgumentException if an indivisible piece is larger than a chunk
   */
  public List<byte[]> write(int maxChunkBytes) {
    return capture(maxChunkBytes).write();
  }

  /**
   * Compares a stored snapshot with this state, which must be a replay of the same entries.
   * Compares bytes first, and individual counts only if the bytes differ.
   *
   * @param maxChunkBytes the chunk size limit of the stored snapshot
   * @param maxDifferences how many differences to list
   * @throws IllegalArgumentException if the snapshot differs and is malformed
   */
  public StateDifferences differencesOf(
      List<byte[]> stored, int maxChunkBytes, int maxDifferences) {
    return SnapshotReader.isSame(
            stored, new RangeCheckpoint(state, maxChunkBytes, null).cut().write())
        ? StateDifferences.NONE
        : StateComparison.compare(
            SnapshotReader.read(state.rangeId, stored, state.history.files()),
            state,
            maxDifferences);
  }

  /**
   * Captures one namespace for a named snapshot, to be serialized on another thread. Returns null
   * if the range has no state for it.
   *
   * @param maxChunkBytes as for {@link #capture}
   */
  public @Nullable CapturedSnapshot captureNamespace(long namespaceUid, int maxChunkBytes) {
    HeldNamespace namespace = state.namespaces.find(namespaceUid);
    return namespace == null ? null : SnapshotWriter.cutPortable(state, namespace, maxChunkBytes);
  }

  /**
   * Captures a snapshot of the range that has only one namespace, and refers to its history files.
   * {@link RangeEngine#restore} reads it. Returns null if the range has no state for the namespace.
   */
  public @Nullable CapturedSnapshot captureWithReferences(long namespaceUid, int maxChunkBytes) {
    HeldNamespace namespace = state.namespaces.find(namespaceUid);
    if (namespace == null) {
      return null;
    }
    state.namespaces.evictor().store(namespace);
    return new RangeCheckpoint(state, namespace, maxChunkBytes).cut();
  }
}
