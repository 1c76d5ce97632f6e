package org.tallyring.shardserver.engine.batch;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.util.Arrays;

/** A reusable column of signed 64-bit integers. */
final class LongColumn {

  private long[] values = new long[0];
  private int size;

  int size() {
    return size;
  }

  boolean isEmpty() {
    return size == 0;
  }

  /** Returns a row's value, or {@code absent} if the batch omits the column. */
  long get(int row, long absent) {
    return size == 0 ? absent : values[row];
  }

  void set(int row, long value) {
    values[row] = value;
  }

  /** Empties the column, and releases the array if a large batch grew it. */
  void clear() {
    size = 0;
    if (values.length > BatchColumns.MAX_RETAINED_ROWS) {
      values = new long[0];
    }
  }

  /** Appends the values of one packed or unpacked field. */
  void read(CodedInputStream input, int tag) throws IOException {
    if (WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_VARINT) {
      add(input.readSInt64());
      return;
    }
    int outer = input.pushLimit(input.readRawVarint32());
    while (input.getBytesUntilLimit() > 0) {
      add(input.readSInt64());
    }
    input.popLimit(outer);
  }

  void add(long value) {
    if (size == values.length) {
      values = Arrays.copyOf(values, Math.max(BatchColumns.INITIAL_ROWS, 2 * size));
    }
    values[size++] = value;
  }
}
