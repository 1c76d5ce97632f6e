package org.tallyring.shardserver.engine.snapshot;

import java.util.List;
import java.util.function.Supplier;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.range.DirectoryEntry;
import org.tallyring.shardserver.engine.range.EngineState;
import org.tallyring.shardserver.engine.range.HeldNamespace;
import org.tallyring.shardserver.engine.range.RangeNamespaces;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.history.Blob;

/**
 * Converts between a namespace and its record: the bytes that a checkpoint of its range would write
 * for it. They omit the definition, which takes kilobytes with a time zone.
 */
public final class NamespaceCodec implements RangeNamespaces.Codec {

  @Override
  public Supplier<byte[]> capture(NamespaceCounts namespace) {
    CapturedSnapshot captured = SnapshotWriter.cutRecord(namespace);
    return () -> captured.write().get(0);
  }

  @Override
  public NamespaceCounts load(EngineState state, DirectoryEntry entry) {
    return SnapshotReader.load(
        state,
        new PackedPieces(state.history.fetch(entry.record()), entry.definition()),
        entry.blobs());
  }

  @Override
  public Supplier<NamespaceCounts> copy(EngineState state, HeldNamespace held) {
    DirectoryEntry entry = held.entry();
    Supplier<byte[]> record =
        entry == null ? capture(state.namespaces.peek(held)) : entry.record()::readAll;
    List<Blob> blobs = entry == null ? state.namespaces.peek(held).files().blobs() : entry.blobs();
    NamespaceDefinition definition = held.definition();
    int format = state.history.format();
    return () -> {
      EngineState scratch = new EngineState(state.rangeId, state.history.files(), this);
      scratch.history.upgrade(format);
      return SnapshotReader.load(scratch, new PackedPieces(record.get(), definition), blobs);
    };
  }

  static SnapshotPiece withoutDefinition(SnapshotPiece piece) {
    return piece.hasNamespace()
        ? piece.toBuilder().setNamespace(piece.getNamespace().toBuilder().clearDefinition()).build()
        : piece;
  }
}
