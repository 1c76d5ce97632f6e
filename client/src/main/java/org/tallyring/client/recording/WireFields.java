package org.tallyring.client.recording;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Serializes a protobuf message directly from arrays. The fields are written in two passes: the
 * first computes the size, and the second fills a buffer of exactly that size. Fields with default
 * values are omitted. Not thread-safe.
 */
final class WireFields {

  /** Writes the fields of a message, identically in both passes. */
  interface Message {
    void writeTo(WireFields to) throws IOException;
  }

  private final @Nullable CodedOutputStream out;
  private int size;

  private WireFields(@Nullable CodedOutputStream out) {
    this.out = out;
  }

  static ByteString encode(Message message) {
    try {
      WireFields measured = new WireFields(null);
      message.writeTo(measured);
      byte[] bytes = new byte[measured.size];
      CodedOutputStream out = CodedOutputStream.newInstance(bytes);
      message.writeTo(new WireFields(out));
      out.checkNoSpaceLeft();
      return UnsafeByteOperations.unsafeWrap(bytes);
    } catch (IOException sizeMismatch) {
      throw new IllegalStateException("a message that has another size each time", sizeMismatch);
    }
  }

  void text(int field, String value) throws IOException {
    if (!value.isEmpty()) {
      element(field, value);
    }
  }

  /** Writes an element of a repeated field, even if it is empty. */
  void element(int field, String value) throws IOException {
    if (out == null) {
      size += CodedOutputStream.computeStringSize(field, value);
    } else {
      out.writeString(field, value);
    }
  }

  /** Writes the first {@code length} bytes of an array. */
  void bytes(int field, byte[] array, int length) throws IOException {
    if (length == 0) {
      return;
    }
    if (out == null) {
      size += headerSize(field, length) + length;
    } else {
      out.writeByteArray(field, array, 0, length);
    }
  }

  void uint64(int field, long value) throws IOException {
    if (value == 0) {
      return;
    }
    present(field, value);
  }

  /** Writes a field with explicit presence, even if it is 0. */
  void present(int field, long value) throws IOException {
    if (out == null) {
      size += CodedOutputStream.computeUInt64Size(field, value);
    } else {
      out.writeUInt64(field, value);
    }
  }

  /**
   * Writes a packed column of non-negative integers.
   *
   * @param column the values, to which {@code addend} is added; rows beyond its length count as 0
   */
  void uint32s(int field, int[] column, int rows, int addend) throws IOException {
    int bytes = 0;
    for (int row = 0; row < rows; row++) {
      bytes += CodedOutputStream.computeUInt32SizeNoTag(at(column, row) + addend);
    }
    CodedOutputStream numbers = begin(field, bytes);
    for (int row = 0; numbers != null && row < rows; row++) {
      numbers.writeUInt32NoTag(at(column, row) + addend);
    }
  }

  private static int at(int[] column, int row) {
    return row < column.length ? column[row] : 0;
  }

  /**
   * Writes a packed column of signed integers.
   *
   * @param base subtracted from each value
   */
  void sint64s(int field, long[] column, int rows, long base) throws IOException {
    int bytes = 0;
    for (int row = 0; row < rows; row++) {
      bytes += CodedOutputStream.computeSInt64SizeNoTag(column[row] - base);
    }
    CodedOutputStream numbers = begin(field, bytes);
    for (int row = 0; numbers != null && row < rows; row++) {
      numbers.writeSInt64NoTag(column[row] - base);
    }
  }

  /** Starts a packed field and returns the output for its values; null in the sizing pass. */
  private @Nullable CodedOutputStream begin(int field, int bytes) throws IOException {
    if (out == null) {
      size += headerSize(field, bytes) + bytes;
      return null;
    }
    out.writeTag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    out.writeUInt32NoTag(bytes);
    return out;
  }

  private static int headerSize(int field, int bytes) {
    return CodedOutputStream.computeTagSize(field)
        + CodedOutputStream.computeUInt32SizeNoTag(bytes);
  }
}
