package org.tallyring.shardserver.journal.bookie;

import static org.apache.bookkeeper.proto.checksum.DigestManager.METADATA_LENGTH;

import io.netty.buffer.ByteBuf;
import java.util.zip.CRC32C;

/** Reads an entry as a bookie stores it: a header, a CRC-32C and the payload. */
final class EntryFrame {

  static final int PAYLOAD_OFFSET = METADATA_LENGTH + Integer.BYTES;

  private EntryFrame() {}

  static boolean isIntact(ByteBuf frame) {
    ByteBuf entry = frame.slice();
    int size = entry.readableBytes();
    if (size < PAYLOAD_OFFSET) {
      return false;
    }
    CRC32C digest = new CRC32C();
    digest.update(entry.nioBuffer(0, METADATA_LENGTH));
    digest.update(entry.nioBuffer(PAYLOAD_OFFSET, size - PAYLOAD_OFFSET));
    return (int) digest.getValue() == entry.getInt(METADATA_LENGTH);
  }

  /** The last entry that had been acknowledged when this one was written. */
  static long lastAcknowledged(ByteBuf frame) {
    return frame.getLong(frame.readerIndex() + 2 * Long.BYTES);
  }

  /**
   * Whether a repair has framed the entry. Only then was it acknowledged before it was written: an
   * append and a ledger's recovery both name an earlier entry.
   */
  static boolean isCopy(ByteBuf frame) {
    return frame.readableBytes() >= PAYLOAD_OFFSET
        && lastAcknowledged(frame) >= frame.getLong(frame.readerIndex() + Long.BYTES);
  }
}
