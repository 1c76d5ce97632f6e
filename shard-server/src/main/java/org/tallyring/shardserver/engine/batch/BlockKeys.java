package org.tallyring.shardserver.engine.batch;

import com.google.protobuf.ByteString;
import java.util.Arrays;

/**
 * The keys of a {@link RowBlock}, where they are in the message: one for each row, or each once if
 * the batch names it once. Then the slot of a key is looked up once for all its rows, and what they
 * add is added once.
 */
public final class BlockKeys {

  private static final int CAPACITY = RowBlock.CAPACITY;

  /** The message. */
  public byte[] bytes = {};

  /** How many keys there are. */
  int size;

  /** Where each begins, and how long it is. */
  final int[] starts = new int[CAPACITY];

  final int[] lengths = new int[CAPACITY];

  /** Set by {@link RowBlock#resolve}. */
  final int[] slots = new int[CAPACITY];

  /** Whether rows share keys; what only these need has no room before. */
  private boolean areShared;

  /** For each row the place of its key here. */
  private int[] places = {};

  /** For each row of the batch with a key of its own, the first row of the latest block with it. */
  private int[] firstRows = {};

  /** What the rows of each key add. */
  private long[] sums = {};

  /** Takes the keys of consecutive rows of a batch, in the order of their first rows. */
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
    makeRoom(firstRow, rows);
    size = 0;
    for (int i = 0; i < rows; i++) {
      int row = firstRow + i;
      int owner = columns.keyRow(row);
      if (owner != row && firstRows[owner] >= firstRow) {
        places[i] = places[firstRows[owner] - firstRow];
      } else {
        firstRows[owner] = row;
        places[i] = size;
        starts[size] = columns.keyStart(owner);
        lengths[size] = columns.keyLengths.get(owner);
        size++;
      }
    }
  }

  private void makeRoom(int firstRow, int rows) {
    if (places.length == 0) {
      places = new int[CAPACITY];
      sums = new long[CAPACITY];
    }
    if (firstRow == 0 && firstRows.length > BatchColumns.MOST_KEPT_ROWS) {
      firstRows = new int[0];
    }
    if (firstRows.length < firstRow + rows) {
      firstRows = Arrays.copyOf(firstRows, 2 * (firstRow + rows));
    }
  }

  private int place(int row) {
    return areShared ? places[row] : row;
  }

  /** Where the key of a row begins. */
  public int start(int row) {
    return starts[place(row)];
  }

  /** How long it is. */
  public int length(int row) {
    return lengths[place(row)];
  }

  /** A copy of it. */
  ByteString copy(int row) {
    return ByteString.copyFrom(bytes, start(row), length(row));
  }

  /** Gives rows the slots of their keys. */
  void giveSlots(int[] ofRows, int rows) {
    if (areShared) {
      for (int i = 0; i < rows; i++) {
        ofRows[i] = slots[places[i]];
      }
    } else {
      System.arraycopy(slots, 0, ofRows, 0, rows);
    }
  }

  /**
   * Adds all rows to windows, those of a key as one: a sum does not depend on its parts' order.
   *
   * @param ofRows the slots of the rows
   */
  void addTo(RowBlock.Sink windows, int[] ofRows, long[] deltas, int rows) {
    if (!areShared) {
      windows.add(ofRows, deltas, 0, rows);
      return;
    }
    Arrays.fill(sums, 0, size, 0);
    for (int i = 0; i < rows; i++) {
      int place = places[i];
      slots[place] = ofRows[i];
      sums[place] += deltas[i];
    }
    windows.add(slots, sums, 0, size);
  }
}
