package org.tallyring.client.recording;

import java.util.Arrays;
import org.tallyring.proto.v1.RecordBatch;

/** The keys of a batch's rows. A row can share the key of an earlier row. Not thread-safe. */
final class KeyColumn {

  private static final int MIN_BYTES = 64;
  private static final int MIN_ROWS = 4;
  private static final int[] NO_INTS = {};

  private byte[] keys;
  private int size;
  private int[] starts;
  private int[] lengths;
  private int rows;

  /** For each row that shares a key, the index of its owner plus 1; empty if no key is shared. */
  private int[] owners = NO_INTS;

  /** The bytes that the shared keys would take if each row stored its own. */
  private int sharedBytes;

  KeyColumn(int expectedRows, int expectedBytes) {
    keys = new byte[Math.max(MIN_BYTES, expectedBytes)];
    lengths = new int[Math.max(MIN_ROWS, expectedRows)];
    starts = new int[lengths.length];
  }

  /** The number of rows that fit without growing. The other columns grow to this size. */
  int capacity() {
    return lengths.length;
  }

  /** A shared key counts for each row, because the rows may be resent without its owner. */
  int bytes() {
    return size + sharedBytes;
  }

  void append(byte[] key, int offset, int length) {
    if (size + length > keys.length) {
      keys = Arrays.copyOf(keys, Math.max(keys.length * 2, size + length));
    }
    System.arraycopy(key, offset, keys, size, length);
    addRow(size, length);
    size += length;
  }

  /** Adds a row with the key of a row that {@linkplain #owns owns} it. */
  void appendShared(int owner) {
    addRow(starts[owner], lengths[owner]);
    if (owners.length < rows) {
      owners = Arrays.copyOf(owners, capacity());
    }
    owners[rows - 1] = owner + 1;
    sharedBytes += lengths[owner];
  }

  private void addRow(int start, int length) {
    if (rows == lengths.length) {
      lengths = Arrays.copyOf(lengths, rows * 2);
      starts = Arrays.copyOf(starts, rows * 2);
    }
    starts[rows] = start;
    lengths[rows++] = length;
  }

  byte[] get(int row) {
    return Arrays.copyOfRange(keys, starts[row], starts[row] + lengths[row]);
  }

  boolean has(int row, byte[] key) {
    return Arrays.equals(keys, starts[row], starts[row] + lengths[row], key, 0, key.length);
  }

  /** Whether a row has this key and stores it itself, instead of sharing it. */
  boolean owns(int row, byte[] key) {
    return (row >= owners.length || owners[row] == 0) && has(row, key);
  }

  /** Returns the columns in wire format. */
  WireFields.Message encoded() {
    if (sharedBytes == 0) {
      return message(keys, size, lengths, NO_INTS);
    }
    int[] ownLengths = lengths.clone();
    int[] ownerRows = new int[rows];
    int shared = 0;
    for (int row = 0; row < Math.min(rows, owners.length); row++) {
      if (owners[row] > 0) {
        ownLengths[row] = 0;
        ownerRows[shared++] = owners[row] - 1;
      }
    }
    return message(keys, size, ownLengths, Arrays.copyOf(ownerRows, shared));
  }

  private WireFields.Message message(byte[] bytes, int length, int[] keyLengths, int[] ownerRows) {
    return batch -> {
      batch.bytes(RecordBatch.KEYS_FIELD_NUMBER, bytes, length);
      batch.uint32s(RecordBatch.KEY_LENGTHS_FIELD_NUMBER, keyLengths, rows, 0);
      if (ownerRows.length > 0) {
        batch.uint32s(RecordBatch.KEY_ROWS_FIELD_NUMBER, ownerRows, ownerRows.length, 0);
      }
    };
  }
}
