package org.tallyring.rpc.call;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import java.io.IOException;

/**
 * Estimates the heap of a Protobuf message from its encoding, without decoding it. Two bytes can
 * become an object of 200.
 */
final class DecodedSize {

  /** The header of a message, the fields that every message has, and its slot in a list. */
  private static final int MESSAGE_BYTES = 56;

  private static final int FIELD_BYTES = 8;
  private static final int STRING_BYTES = 48;

  /** Each unknown field can have five lists, in a map that is copied once. */
  private static final int UNKNOWN_FIELD_BYTES = 400;

  /** The parser's own limit. */
  private static final int MAX_DEPTH = 100;

  private DecodedSize() {}

  /**
   * Returns the estimate in bytes. Once it exceeds the limit, the rest of the message is not read.
   *
   * @throws IOException if the message is malformed
   */
  static long of(Descriptor type, byte[] message, long limit) throws IOException {
    return of(type, CodedInputStream.newInstance(message), 0, limit);
  }

  private static long of(Descriptor type, CodedInputStream input, int depth, long limit)
      throws IOException {
    if (depth > MAX_DEPTH) {
      throw new InvalidProtocolBufferException("the message is nested too deeply");
    }
    long heap = MESSAGE_BYTES + (long) FIELD_BYTES * type.getFieldCount();
    while (heap <= limit && !input.isAtEnd()) {
      int tag = input.readTag();
      FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
      int wireType = WireFormat.getTagWireType(tag);
      int start = input.getTotalBytesRead();
      boolean delimited = wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED;
      if (field != null && delimited && field.getType() == FieldDescriptor.Type.MESSAGE) {
        int outer = input.pushLimit(input.readRawVarint32());
        heap += of(field.getMessageType(), input, depth + 1, limit - heap);
        input.popLimit(outer);
        continue;
      }
      input.skipField(tag);
      long length = (long) input.getTotalBytesRead() - start;
      if (wireType == WireFormat.WIRETYPE_START_GROUP) {
        // The API has no groups, so any two of its bytes may be an unknown field.
        heap += UNKNOWN_FIELD_BYTES * length;
      } else if (field != null && delimited && field.isPackable()) {
        heap += FIELD_BYTES * length;
      } else if (field == null || field.getLiteType().getWireType() != wireType) {
        heap += UNKNOWN_FIELD_BYTES + length;
      } else {
        heap += delimited ? STRING_BYTES + length : FIELD_BYTES;
      }
    }
    return heap;
  }
}
