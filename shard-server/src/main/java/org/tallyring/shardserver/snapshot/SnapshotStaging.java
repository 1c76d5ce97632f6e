package org.tallyring.shardserver.snapshot;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import org.tallyring.proto.internal.v1.NamespaceRestored;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.proto.internal.v1.StageNamespaceRequest;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.snapshot.NamespaceSplit;
import org.tallyring.shardserver.peer.OwnerCalls;
import org.tallyring.topology.range.RangeTable;

/**
 * Sends restored data to the ranges as ordered, numbered pieces. When a range's buffer is full,
 * blocks until its owner has journaled it. Not thread-safe, except that {@link #flushAll} flushes
 * ranges in parallel.
 */
final class SnapshotStaging implements NamespaceSplit.Sink {
  /** Bounds the buffers of all ranges together. */
  private static final int BUFFERED_BYTES = 16 << 20;

  private final RangeTable table;
  private final OwnerCalls owners;
  private final NamespaceRestored first;
  private final ByteString.Output[] buffers;
  private final long[] sequences;
  private final int pieceBytes;

  /**
   * Creates empty buffers.
   *
   * @param basedOnRevision the stored definition's revision, 0 for none
   */
  SnapshotStaging(
      RangeTable table,
      OwnerCalls owners,
      String snapshot,
      NamespaceDefinition definition,
      long basedOnRevision) {
    this.table = table;
    this.owners = owners;
    this.first =
        NamespaceRestored.newBuilder()
            .setNamespaceUid(definition.getUid())
            .setDefinition(definition)
            .setSnapshot(snapshot)
            .setBasedOnRevision(basedOnRevision)
            .build();
    this.buffers = new ByteString.Output[table.rangeCount()];
    this.sequences = new long[table.rangeCount()];
    this.pieceBytes = Math.min(RangeSnapshots.CHUNK_BYTES, BUFFERED_BYTES / table.rangeCount());
    for (int range = 0; range < buffers.length; range++) {
      buffers[range] = ByteString.newOutput();
    }
  }

  @Override
  public void accept(int rangeId, SnapshotPiece piece) {
    try {
      piece.writeDelimitedTo(buffers[rangeId]);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    if (buffers[rangeId].size() >= pieceBytes) {
      flush(rangeId);
    }
  }

  /**
   * Flushes all buffers. Ranges without data also get a piece, so that they learn the namespace.
   */
  void flushAll() {
    owners.forEach(
        table.rangeCount(),
        range -> {
          if (buffers[range].size() > 0 || sequences[range] == 0) {
            flush(range);
          }
        });
  }

  /** Sends each range its whole state, instead of redistributed pieces. */
  void sendWhole(List<ByteString> states) {
    owners.forEach(
        table.rangeCount(), range -> send(range, states.get(range), !states.get(range).isEmpty()));
  }

  private void flush(int rangeId) {
    ByteString pieces = buffers[rangeId].toByteString();
    // A reset would retain the largest array that the buffer has used.
    buffers[rangeId] = ByteString.newOutput();
    send(rangeId, pieces, /* wholeState= */ false);
  }

  private void send(int rangeId, ByteString pieces, boolean wholeState) {
    long sequence = ++sequences[rangeId];
    NamespaceRestored.Builder piece =
        sequence == 1
            ? first.toBuilder()
            : NamespaceRestored.newBuilder().setNamespaceUid(first.getNamespaceUid());
    StageNamespaceRequest request =
        StageNamespaceRequest.newBuilder()
            .setRangeId(rangeId)
            .setPiece(piece.setSequence(sequence).setPieces(pieces).setWholeState(wholeState))
            .build();
    owners.callWithoutDeadline(rangeId, stub -> stub.stageNamespace(request));
  }
}
