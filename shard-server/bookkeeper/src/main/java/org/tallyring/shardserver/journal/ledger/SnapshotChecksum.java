package org.tallyring.shardserver.journal.ledger;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.tallyring.proto.internal.v1.SnapshotReference;
import org.tallyring.shardserver.journal.Position;

/**
 * Computes a snapshot's checksum and size, for its footer and its reference. See {@link
 * SnapshotLedger}.
 */
final class SnapshotChecksum {

  private static final int FOOTER_BYTES = Integer.BYTES + Long.BYTES + Integer.BYTES;

  private final CRC32C checksum = new CRC32C();
  private int chunks;
  private long bytes;

  void add(byte[] chunk) {
    checksum.update(chunk);
    chunks++;
    bytes += chunk.length;
  }

  byte[] footer() {
    return ByteBuffer.allocate(FOOTER_BYTES)
        .putInt(chunks)
        .putLong(bytes)
        .putInt((int) checksum.getValue())
        .array();
  }

  SnapshotReference reference(long ledgerId, Position upTo) {
    return SnapshotReference.newBuilder()
        .setLedgerId(ledgerId)
        .setSegment(upTo.segment())
        .setEntry(upTo.entry())
        .setPart(upTo.part())
        .setCrc32C((int) checksum.getValue())
        .setByteSize(bytes)
        .build();
  }

  /**
   * Compares the chunks with the ledger's last entry and with the reference.
   *
   * @throws SnapshotLedger.DamagedSnapshotException if they differ
   */
  void verify(byte[] lastEntry, SnapshotReference reference) {
    if (lastEntry.length != FOOTER_BYTES) {
      throw SnapshotLedger.damaged(reference, "no footer");
    }
    ByteBuffer footer = ByteBuffer.wrap(lastEntry);
    int chunkCount = footer.getInt();
    long byteCount = footer.getLong();
    if (chunkCount != chunks || byteCount != bytes || bytes != reference.getByteSize()) {
      throw SnapshotLedger.damaged(
          reference,
          "%d bytes in %d chunks (expected: %d in %d)"
              .formatted(bytes, chunks, reference.getByteSize(), chunkCount));
    }
    int actual = (int) checksum.getValue();
    if (actual != footer.getInt() || actual != reference.getCrc32C()) {
      throw SnapshotLedger.damaged(
          reference, "CRC-32C %08x (expected: %08x)".formatted(actual, reference.getCrc32C()));
    }
  }
}
