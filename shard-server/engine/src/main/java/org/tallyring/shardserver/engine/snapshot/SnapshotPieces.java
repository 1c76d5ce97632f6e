package org.tallyring.shardserver.engine.snapshot;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.ExtensionRegistryLite;
import java.io.IOException;
import java.util.function.Consumer;
import org.tallyring.proto.internal.v1.SnapshotPiece;

/** Reads length-delimited pieces of snapshots. */
final class SnapshotPieces {

  private SnapshotPieces() {}

  /**
   * Passes each piece to the consumer, in order.
   *
   * @throws IllegalArgumentException if the bytes are malformed
   */
  static void read(byte[] bytes, Consumer<SnapshotPiece> consumer) {
    read(bytes, 0, Integer.MAX_VALUE, consumer);
  }

  /** As above for at most {@code limit} pieces, and returns the offset after them. */
  static int read(byte[] bytes, int from, int limit, Consumer<SnapshotPiece> consumer) {
    CodedInputStream in = CodedInputStream.newInstance(bytes, from, bytes.length - from);
    try {
      for (int i = 0; i < limit && !in.isAtEnd(); i++) {
        consumer.accept(
            in.readMessage(SnapshotPiece.parser(), ExtensionRegistryLite.getEmptyRegistry()));
      }
      return from + in.getTotalBytesRead();
    } catch (IOException e) {
      throw new IllegalArgumentException("the snapshot is damaged: " + e.getMessage(), e);
    }
  }

  static void read(ByteString bytes, Consumer<SnapshotPiece> consumer) {
    read(bytes.toByteArray(), consumer);
  }
}
