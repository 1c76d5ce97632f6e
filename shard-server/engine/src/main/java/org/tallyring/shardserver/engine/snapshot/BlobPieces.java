package org.tallyring.shardserver.engine.snapshot;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.SnapshotBlob;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.shardserver.engine.label.SnapshotChecks;
import org.tallyring.shardserver.engine.layer.History;
import org.tallyring.shardserver.history.Blob;
import org.tallyring.shardserver.history.Feature;

/** Writes the snapshot pieces of blobs. An instance collects those that precede a namespace. */
final class BlobPieces {

  private final History history;
  private final List<Blob> blobs = new ArrayList<>();
  private ByteString partial = ByteString.EMPTY;

  BlobPieces(History history) {
    this.history = history;
  }

  /** Writes a blob's location or, without one, its bytes, which blocks. */
  static void write(
      Blob blob,
      Blob.@Nullable Location location,
      int maxContentBytes,
      Consumer<SnapshotPiece> pieces) {
    SnapshotBlob.Builder piece =
        SnapshotBlob.newBuilder().setId(blob.id()).setLength(blob.length());
    if (location != null) {
      piece
          .setFile(location.file())
          .setFileBytes(location.fileBytes())
          .setOffset(location.offset());
      pieces.accept(SnapshotPiece.newBuilder().setBlob(piece).build());
      return;
    }
    byte[] bytes = blob.readAll();
    for (int start = 0; start < bytes.length; start += maxContentBytes) {
      piece.setData(
          ByteString.copyFrom(bytes, start, Math.min(maxContentBytes, bytes.length - start)));
      pieces.accept(SnapshotPiece.newBuilder().setBlob(piece).build());
    }
  }

  void read(SnapshotBlob piece) {
    SnapshotChecks.require(
        history.has(Feature.BLOBS) && Blob.isBlob(piece.getId()) && piece.getLength() > 0,
        "the snapshot has an invalid blob");
    history.restoreBlobId(piece.getId());
    if (piece.getFileBytes() != 0) {
      SnapshotChecks.require(
          piece.getOffset() >= 0 && piece.getOffset() <= piece.getFileBytes() - piece.getLength(),
          "the snapshot has a blob that lies outside its file");
      blobs.add(
          new Blob(
              piece.getId(),
              piece.getLength(),
              new Blob.Location(
                  history.files(), piece.getFile(), piece.getFileBytes(), piece.getOffset())));
      return;
    }
    partial = partial.concat(piece.getData());
    if (partial.size() == piece.getLength()) {
      blobs.add(new Blob(piece.getId(), partial.toByteArray()));
      partial = ByteString.EMPTY;
    }
  }

  /** Returns the blobs since the last call. */
  List<Blob> take() {
    SnapshotChecks.require(partial.isEmpty(), "the snapshot has a truncated blob");
    List<Blob> taken = List.copyOf(blobs);
    blobs.clear();
    return taken;
  }
}
