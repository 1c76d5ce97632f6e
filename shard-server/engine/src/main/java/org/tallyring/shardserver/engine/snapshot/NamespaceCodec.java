package org.tallyring.shardserver.engine.snapshot;

import java.util.ArrayList;
import java.util.List;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.shardserver.engine.state.EngineState;
import org.tallyring.shardserver.engine.state.HeldNamespace;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.engine.state.RangeNamespaces;

/**
 * Packs a namespace into the bytes that a checkpoint of its range would write for it. They omit the
 * definition, which takes kilobytes with a time zone.
 */
public final class NamespaceCodec implements RangeNamespaces.Codec {

  @Override
  public byte[] pack(EngineState state, NamespaceCounts namespace) {
    List<byte[]> packed = new ArrayList<>();
    ChunkWriter chunk = new ChunkWriter(Integer.MAX_VALUE, packed::add);
    new Checkpoint(state, namespace, Integer.MAX_VALUE, /* withHead= */ false)
        .cut()
        .forEachPiece(piece -> chunk.write(withoutDefinition(piece)));
    chunk.end();
    return packed.get(0);
  }

  @Override
  public NamespaceCounts unpack(EngineState state, HeldNamespace held) {
    return SnapshotReader.unpack(state, new PackedPieces(held));
  }

  static SnapshotPiece withoutDefinition(SnapshotPiece piece) {
    return piece.hasNamespace()
        ? piece.toBuilder().setNamespace(piece.getNamespace().toBuilder().clearDefinition()).build()
        : piece;
  }
}
