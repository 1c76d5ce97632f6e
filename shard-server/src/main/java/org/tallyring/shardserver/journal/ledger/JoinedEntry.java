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
 * Several entries of a journal in one entry of a ledger, since each entry costs a bookie and its
 * client as much as some hundred increments do. On the wire it is a {@link JournalEntry} with
 * {@link JoinedEntries}; it is put together and taken apart without looking into the parts.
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

  /** Writes one entry as it is, in memory that BookKeeper gives back to the pool. */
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

  /** Writes entries as one, in such memory, too. */
  static ByteBuf of(List<byte[]> parts) {
    int size = 0;
    for (byte[] part : parts) {
      size +=
          CodedOutputStream.computeUInt32SizeNoTag(PART_TAG)
              + CodedOutputStream.computeByteArraySizeNoTag(part);
    }
    int whole =
        CodedOutputStream.computeUInt32SizeNoTag(JOINED_TAG)
            + CodedOutputStream.computeUInt32SizeNoTag(size)
            + size;
    ByteBuf bytes = PooledByteBufAllocator.DEFAULT.directBuffer(whole, whole);
    CodedOutputStream output = CodedOutputStream.newInstance(bytes.internalNioBuffer(0, whole));
    try {
      output.writeUInt32NoTag(JOINED_TAG);
      output.writeUInt32NoTag(size);
      for (byte[] part : parts) {
        output.writeUInt32NoTag(PART_TAG);
        output.writeByteArrayNoTag(part);
      }
      output.flush();
    } catch (IOException noRoom) {
      bytes.release();
      throw new UncheckedIOException(noRoom);
    }
    return bytes.writerIndex(whole);
  }

  /** The entries that one holds: itself, if it is not joined. */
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
    } catch (IOException cutOff) {
      throw new UncheckedIOException("A joined entry is truncated", cutOff);
    }
    return parts;
  }
}
