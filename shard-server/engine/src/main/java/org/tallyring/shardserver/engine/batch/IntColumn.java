package org.tallyring.shardserver.engine.batch;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.util.Arrays;

/** A reusable column of unsigned 32-bit integers. */
public final class IntColumn {

  private int[] values = new int[0];
  private int size;

  public int size() {
    return size;
  }

  boolean isEmpty() {
    return size == 0;
  }

  int get(int row) {
    return values[row];
  }

  /** The backing array, which may be longer than the column. Valid until the column grows. */
  int[] values() {
    return values;
  }

  /** Sets the size and returns the backing array for the caller to fill. */
  int[] resize(int newSize) {
    if (values.length < newSize) {
      values = new int[Math.max(BatchColumns.INITIAL_ROWS, newSize)];
    }
    size = newSize;
    return values;
  }

  void set(int row, int value) {
    values[row] = value;
  }

  /** Returns a row's value, or {@code absent} if the batch omits the column. */
  public int get(int row, int absent) {
    return size == 0 ? absent : values[row];
  }

  int count(int number) {
    int count = 0;
    for (int row = 0; row < size; row++) {
      count += values[row] == number ? 1 : 0;
    }
    return count;
  }

  /**
   * Replaces the contents with the exclusive prefix sums of {@code lengths}, starting at {@code
   * first}.
   */
  void setToPrefixSums(IntColumn lengths, int first) {
    int[] sums = resize(lengths.size);
    int sum = first;
    for (int row = 0; row < size; row++) {
      sums[row] = sum;
      sum += lengths.values[row];
    }
  }

  /** Sums the values as unsigned integers. */
  long sum() {
    long sum = 0;
    for (int row = 0; row < size; row++) {
      sum += Integer.toUnsignedLong(values[row]);
    }
    return sum;
  }

  /** Empties the column, and releases the array if a large batch grew it. */
  void clear() {
    size = 0;
    if (values.length > BatchColumns.MAX_RETAINED_ROWS) {
      values = new int[0];
    }
  }

  /**
   * Appends the values of one packed or unpacked field.
   *
   * @param bytes the array that {@code input} reads, starting at offset 0
   */
  void read(CodedInputStream input, int tag, byte[] bytes) throws IOException {
    if (WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_VARINT) {
      add(input.readUInt32());
      return;
    }
    int length = input.readRawVarint32();
    int outer = input.pushLimit(length);
    int end = (int) Math.min((long) input.getTotalBytesRead() + length, bytes.length);
    while (input.getBytesUntilLimit() > 0) {
      int start = input.getTotalBytesRead();
      input.skipRawBytes(readSmall(bytes, start, end) - start);
      if (input.getBytesUntilLimit() > 0) {
        add(input.readUInt32());
      }
    }
    input.popLimit(outer);
  }

  /**
   * The fast path for varints of 1 or 2 bytes, which nearly all are. {@link CodedInputStream} takes
   * five times as long.
   *
   * @return the offset of the first varint that was not read, or {@code end}
   */
  private int readSmall(byte[] bytes, int start, int end) {
    int[] into = values;
    int next = size;
    int at = start;
    while (at < end) {
      int value = bytes[at++];
      if (value < 0) {
        if (at == end || bytes[at] < 0) {
          at--;
          break;
        }
        value = value & 0x7F | bytes[at++] << 7;
      }
      if (next == into.length) {
        into = Arrays.copyOf(into, Math.max(BatchColumns.INITIAL_ROWS, 2 * next));
      }
      into[next++] = value;
    }
    values = into;
    size = next;
    return at;
  }

  void add(int value) {
    if (size == values.length) {
      values = Arrays.copyOf(values, Math.max(BatchColumns.INITIAL_ROWS, 2 * size));
    }
    values[size++] = value;
  }
}
