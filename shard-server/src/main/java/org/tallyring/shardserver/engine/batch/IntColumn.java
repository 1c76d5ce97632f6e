package org.tallyring.shardserver.engine.batch;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.util.Arrays;

/** A column of unsigned 32-bit numbers, used again for one batch after the other. */
public final class IntColumn {

  private int[] values = new int[0];
  private int size;

  /** How many numbers there are. */
  public int size() {
    return size;
  }

  boolean isEmpty() {
    return size == 0;
  }

  int get(int row) {
    return values[row];
  }

  /** The numbers, and anything behind them; until others are added. */
  int[] values() {
    return values;
  }

  /** Makes it so long, and returns its numbers, to be set. */
  int[] ofSize(int newSize) {
    if (values.length < newSize) {
      values = new int[Math.max(BatchColumns.FIRST_ROWS, newSize)];
    }
    size = newSize;
    return values;
  }

  void set(int row, int value) {
    values[row] = value;
  }

  /** A number of a column that a batch may leave out. */
  public int get(int row, int absent) {
    return size == 0 ? absent : values[row];
  }

  /** How often a number is there. */
  int count(int number) {
    int count = 0;
    for (int row = 0; row < size; row++) {
      count += values[row] == number ? 1 : 0;
    }
    return count;
  }

  /** Takes the sums of another column's numbers up to each, from a first one on. */
  void sumUp(IntColumn lengths, int first) {
    int[] sums = ofSize(lengths.size);
    int sum = first;
    for (int row = 0; row < size; row++) {
      sums[row] = sum;
      sum += lengths.values[row];
    }
  }

  /** The sum of the numbers, which are unsigned. */
  long sum() {
    long sum = 0;
    for (int row = 0; row < size; row++) {
      sum += Integer.toUnsignedLong(values[row]);
    }
    return sum;
  }

  /** Makes it empty, and gives up what a batch of unusual size made it grow to. */
  void clear() {
    size = 0;
    if (values.length > BatchColumns.MOST_KEPT_ROWS) {
      values = new int[0];
    }
  }

  /**
   * Takes in one field: a number, or any count of them one after the other.
   *
   * @param bytes what the input reads, from the first one on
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
   * Reads numbers of one byte or two, as nearly all are: an input takes five times as long.
   *
   * @return where something else is, or the end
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
        into = Arrays.copyOf(into, Math.max(BatchColumns.FIRST_ROWS, 2 * next));
      }
      into[next++] = value;
    }
    values = into;
    size = next;
    return at;
  }

  /** Adds a number. */
  void add(int value) {
    if (size == values.length) {
      values = Arrays.copyOf(values, Math.max(BatchColumns.FIRST_ROWS, 2 * size));
    }
    values[size++] = value;
  }
}
