package org.tallyring.shardserver.engine.snapshot;

import com.google.protobuf.CodedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.function.Consumer;
import org.tallyring.proto.internal.v1.SnapshotPiece;

/** Packs snapshot pieces into chunks. No piece spans two chunks. */
final class ChunkWriter {

  private final int maxChunkBytes;
  private final Consumer<byte[]> chunks;
  private final ByteArrayOutputStream chunk = new ByteArrayOutputStream();

  ChunkWriter(int maxChunkBytes, Consumer<byte[]> chunks) {
    this.chunks = chunks;
    this.maxChunkBytes = maxChunkBytes;
  }

  /**
   * Adds a piece.
   *
   * @throws IllegalArgumentException if it is larger than a chunk
   */
  void write(SnapshotPiece piece) {
    int size = piece.getSerializedSize();
    long delimitedSize = (long) CodedOutputStream.computeUInt32SizeNoTag(size) + size;
    if (delimitedSize > maxChunkBytes) {
      throw new IllegalArgumentException(
          "maxChunkBytes: " + maxChunkBytes + " (expected: at least " + delimitedSize + ")");
    }
    if (chunk.size() + delimitedSize > maxChunkBytes) {
      endChunk();
    }
    try {
      piece.writeDelimitedTo(chunk);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Adds length-delimited pieces; false if the current chunk has no room for all of them. */
  boolean tryCopy(byte[] pieces, int from, int to) {
    boolean fits = to - from <= maxChunkBytes - chunk.size();
    if (fits) {
      chunk.write(pieces, from, to - from);
    }
    return fits;
  }

  /** Emits the last chunk. */
  void end() {
    endChunk();
  }

  private void endChunk() {
    if (chunk.size() > 0) {
      chunks.accept(chunk.toByteArray());
      chunk.reset();
    }
  }
}
