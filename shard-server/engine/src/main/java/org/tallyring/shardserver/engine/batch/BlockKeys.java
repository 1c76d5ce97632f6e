package org.tallyring.shardserver.engine.batch;

import com.google.protobuf.ByteString;
import java.util.Arrays;

/**
 * The locations of a {@link RowBlock}'s keys in the message. Rows that share a key in the batch
 * share an entry, so that its slot is looked up once and their deltas are added in one update.
 */
public final class BlockKeys {

  private static final int CAPACITY = RowBlock.CAPACITY;

  /** The serialized batch. */
  public byte[] bytes = {};

  int size;

  /** The offset of each key in {@link #bytes}. */
  final int[] starts = new int[CAPACITY];

  final int[] lengths = new int[CAPACITY];

  /** Set by {@link RowBlock#resolve}. */
  final int[] slots = new int[CAPACITY];

  /** Whether rows share keys. The arrays below are allocated only when they do. */
  private boolean areShared;

  /** For each row, the index of its key. */
  private int[] keyIndexes = {};

  /**
   * For each batch row that holds a key, the first row that uses the key in the latest block with
   * it.
   */
  private int[] firstRows = {};

  /** The sum of the deltas of each key. */
  private long[] sums = {};

  /** Loads the keys of consecutive rows, in order of first use. */
  void load(BatchColumns columns, int firstRow, int rows) {
    bytes = columns.bytes;
    areShared = !columns.keyRows.isEmpty();
    if (areShared) {
      loadShared(columns, firstRow, rows);
      return;
    }
    int start = columns.keyStart(firstRow);
    for (int i = 0; i < rows; i++) {
      int length = columns.keyLengths.get(firstRow + i);
      starts[i] = start;
      lengths[i] = length;
      start += length;
    }
    size = rows;
  }

  private void loadShared(BatchColumns columns, int firstRow, int rows) {
    ensureCapacity(firstRow, rows);
    size = 0;
    for (int i = 0; i < rows; i++) {
      int row = firstRow + i;
      int owner = columns.keyRow(row);
      if (owner != row && firstRows[owner] >= firstRow) {
        keyIndexes[i] = keyIndexes[firstRows[owner] - firstRow];
      } else {
        firstRows[owner] = row;
        keyIndexes[i] = size;
        starts[size] = columns.keyStart(owner);
        lengths[size] = columns.keyLengths.get(owner);
        size++;
      }
    }
  }

  private void ensureCapacity(int firstRow, int rows) {
    if (keyIndexes.length == 0) {
      keyIndexes = new int[CAPACITY];
      sums = new long[CAPACITY];
    }
    if (firstRow == 0 && firstRows.length > BatchColumns.MAX_RETAINED_ROWS) {
      firstRows = new int[0];
    }
    if (firstRows.length < firstRow + rows) {
      firstRows = Arrays.copyOf(firstRows, 2 * (firstRow + rows));
    }
  }

  private int keyIndex(int row) {
    return areShared ? keyIndexes[row] : row;
  }

  /** The offset of a row's key in {@link #bytes}. */
  public int start(int row) {
    return starts[keyIndex(row)];
  }

  public int length(int row) {
    return lengths[keyIndex(row)];
  }

  ByteString copy(int row) {
    return ByteString.copyFrom(bytes, start(row), length(row));
  }

  /** Writes the slot of each row's key to {@code rowSlots}. */
  void copySlotsTo(int[] rowSlots, int rows) {
    if (areShared) {
      for (int i = 0; i < rows; i++) {
        rowSlots[i] = slots[keyIndexes[i]];
      }
    } else {
      System.arraycopy(slots, 0, rowSlots, 0, rows);
    }
  }

  /**
   * Adds all rows to the windows. Addition is commutative, so rows that share a key are summed
   * first.
   */
  void addTo(RowBlock.Sink windows, int[] rowSlots, long[] deltas, int rows) {
    if (!areShared) {
      windows.add(rowSlots, deltas, 0, rows);
      return;
    }
    Arrays.fill(sums, 0, size, 0);
    for (int i = 0; i < rows; i++) {
      int keyIndex = keyIndexes[i];
      slots[keyIndex] = rowSlots[i];
      sums[keyIndex] += deltas[i];
    }
    windows.add(slots, sums, 0, size);
  }
}
