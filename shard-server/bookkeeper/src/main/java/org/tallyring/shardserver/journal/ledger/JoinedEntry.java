package org.tallyring.shardserver.journal.ledger;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.tallyring.proto.internal.v1.JoinedEntries;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.shardserver.journal.EntryBytes;

/**
 * Batches several journal entries into one ledger entry, because each ledger entry costs the bookie
 * and its client as much as several hundred increments. The wire format is a {@link JournalEntry}
 * with {@link JoinedEntries}, encoded and decoded without parsing the parts.
 */
final class JoinedEntry {

  private static final int JOINED_TAG =
      tag(JournalEntry.JOINED_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
  private static final int PART_TAG =
      tag(JoinedEntries.ENTRIES_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);

  /** The tag as a varint. */
  private static final byte FIRST_BYTE = (byte) (JOINED_TAG | 0x80);

  private static final byte SECOND_BYTE = (byte) (JOINED_TAG >>> 7);

  private JoinedEntry() {}

  private static int tag(int field, int wireType) {
    return field << 3 | wireType;
  }

  /** Serializes a single entry into a pooled buffer, which BookKeeper releases. */
  static ByteBuf alone(EntryBytes entry, int size) {
    ByteBuf bytes = PooledByteBufAllocator.DEFAULT.directBuffer(size, size);
    try {
      entry.writeTo(bytes.internalNioBuffer(0, size));
      return bytes.writerIndex(size);
    } catch (RuntimeException | Error failure) {
      bytes.release();
      throw failure;
    }
  }

  /** Serializes the parts as one entry into a pooled buffer, which BookKeeper releases. */
  static ByteBuf of(List<byte[]> parts) {
    int size = 0;
    for (byte[] part : parts) {
      size +=
          CodedOutputStream.computeUInt32SizeNoTag(PART_TAG)
              + CodedOutputStream.computeByteArraySizeNoTag(part);
    }
    int totalSize =
        CodedOutputStream.computeUInt32SizeNoTag(JOINED_TAG)
            + CodedOutputStream.computeUInt32SizeNoTag(size)
            + size;
    ByteBuf bytes = PooledByteBufAllocator.DEFAULT.directBuffer(totalSize, totalSize);
    CodedOutputStream output = CodedOutputStream.newInstance(bytes.internalNioBuffer(0, totalSize));
    try {
      output.writeUInt32NoTag(JOINED_TAG);
      output.writeUInt32NoTag(size);
      for (byte[] part : parts) {
        output.writeUInt32NoTag(PART_TAG);
        output.writeByteArrayNoTag(part);
      }
      output.flush();
    } catch (IOException e) {
      bytes.release();
      throw new UncheckedIOException(e);
    }
    return bytes.writerIndex(totalSize);
  }

  /** Splits a joined entry. An unjoined entry is its own only part. */
  static List<byte[]> parts(byte[] entry) {
    if (entry.length < 2 || entry[0] != FIRST_BYTE || entry[1] != SECOND_BYTE) {
      return List.of(entry);
    }
    CodedInputStream input = CodedInputStream.newInstance(entry);
    List<byte[]> parts = new ArrayList<>();
    try {
      input.readTag();
      input.readRawVarint32();
      while (!input.isAtEnd()) {
        if (input.readTag() != PART_TAG) {
          throw new IllegalStateException("A joined entry has an unexpected field");
        }
        parts.add(input.readByteArray());
      }
    } catch (IOException e) {
      throw new UncheckedIOException("A joined entry is truncated", e);
    }
    return parts;
  }
}
