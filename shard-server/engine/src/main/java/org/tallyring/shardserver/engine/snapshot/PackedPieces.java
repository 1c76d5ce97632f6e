package org.tallyring.shardserver.engine.snapshot;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.proto.v1.NamespaceDefinition;

/** Produces the snapshot pieces in a namespace's record. Immutable. */
final class PackedPieces implements Consumer<Consumer<SnapshotPiece>> {

  private final byte[] packed;
  private final @Nullable NamespaceDefinition definition;

  PackedPieces(byte[] packed, @Nullable NamespaceDefinition definition) {
    this.packed = packed;
    this.definition = definition;
  }

  @Override
  public void accept(Consumer<SnapshotPiece> pieces) {
    int rest =
        SnapshotPieces.read(
            packed,
            0,
            1,
            header ->
                pieces.accept(
                    definition == null
                        ? header
                        : header.toBuilder()
                            .setNamespace(
                                header.getNamespace().toBuilder().setDefinition(definition))
                            .build()));
    SnapshotPieces.read(packed, rest, Integer.MAX_VALUE, pieces);
  }
}
