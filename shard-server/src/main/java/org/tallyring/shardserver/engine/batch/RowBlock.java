package org.tallyring.shardserver.engine.batch;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.key.KeyTable;

/**
 * A block of consecutive rows of a batch, spread into arrays that are used again for the next
 * block.
 *
 * <p>512 rows: enough for cache misses to overlap, few enough for the arrays (about 30 KiB) to stay
 * in the second-level cache and to cost little in each range.
 */
public final class RowBlock {

  /** Receives the deltas of rows. */
  public interface Sink {

    /** Adds {@code deltas[i]} to {@code slots[i]} for each {@code i} in {@code [from, to)}. */
    void add(int[] slots, long[] deltas, int from, int to);
  }

  /** How many rows a block has at most. */
  public static final int CAPACITY = 512;

  /** How many rows there are. */
  public int size;

  /** The keys of the rows. */
  public final BlockKeys keys = new BlockKeys();

  /** How many rows there were before any was given up. */
  private int loaded;

  /** Index of each row's metric in the batch. */
  public final int[] metricIndexes = new int[CAPACITY];

  /**
   * The number of each row's labels, see {@link ReceivedLabels}; without meaning if none has any.
   */
  private final int[] labels = new int[CAPACITY];

  private boolean isLabelled;

  /** How many increments the range applied before the first row: what coins are made of. */
  public long firstIncrement;

  /** The users, laid out as the keys are; all empty where the batch has none. */
  private byte[] users = {};

  private final int[] userStarts = new int[CAPACITY + 1];

  /** The block that holds the users of appended rows; null if this one does. */
  private @Nullable RowBlock source;

  /** Where each row was before rows were moved or appended. */
  private final int[] origins = new int[CAPACITY];

  /** What each row adds: its delta, as often as it occurs. */
  public final long[] deltas = new long[CAPACITY];

  /** How many increments each row is; without meaning if all are one. */
  private final int[] repeats = new int[CAPACITY];

  private boolean isRepeated;
  public final long[] timesMillis = new long[CAPACITY];

  /** Set by {@link #resolve}; the hashes are scratch. */
  public final int[] slots = new int[CAPACITY];

  public final long[] hashes = new long[CAPACITY];

  /**
   * Takes the rows from {@code firstRow} on, as many as fit.
   *
   * @param baseTimeMillis what time offsets count from
   * @param userOffset where in the batch's users the first row's user starts
   */
  public void load(BatchColumns columns, long baseTimeMillis, int firstRow, int userOffset) {
    size = Math.min(CAPACITY, columns.rows() - firstRow);
    loaded = size;
    keys.load(columns, firstRow, size);
    loadUsers(columns, firstRow, userOffset);
    isRepeated = !columns.repeats.isEmpty();
    for (int i = 0; i < size; i++) {
      origins[i] = i;
      metricIndexes[i] = columns.metricIndex(firstRow + i);
      deltas[i] = columns.delta(firstRow + i);
      timesMillis[i] = baseTimeMillis + columns.timeOffsetMillis(firstRow + i);
    }
    isLabelled = !columns.labelSetIndexes.isEmpty();
    for (int i = 0; isLabelled && i < size; i++) {
      labels[i] = columns.labels(firstRow + i);
    }
    for (int i = 0; isRepeated && i < size; i++) {
      repeats[i] = columns.repeats.get(firstRow + i);
      deltas[i] *= repeats[i];
    }
  }

  /** Sets the slot of each row, adding new keys to the table in row order. */
  public void resolve(KeyTable table) {
    table.resolve(keys.bytes, keys.starts, keys.lengths, keys.size, hashes, keys.slots);
    keys.giveSlots(slots, size);
  }

  /** Adds rows to windows. */
  public void addTo(Sink windows, int from, int to) {
    if (from == 0 && to == loaded) {
      // None was given up, so that each still is where its key is known of.
      keys.addTo(windows, slots, deltas, to);
    } else {
      windows.add(slots, deltas, from, to);
    }
  }

  /** The number of a row's labels, see {@link ReceivedLabels}. */
  public int labels(int row) {
    return isLabelled ? labels[row] : ReceivedLabels.NONE;
  }

  /** Takes out all rows, to be filled by {@link #append}. */
  public void clear() {
    size = 0;
  }

  /** Takes what a row of another block adds, for another slot. All rows must be of one block. */
  public void append(RowBlock from, int row, int slot) {
    source = from;
    origins[size] = from.origins[row];
    slots[size] = slot;
    deltas[size] = from.deltas[row];
    timesMillis[size] = from.timesMillis[row];
    size++;
  }

  /** How many increments some consecutive rows are. */
  public long increments(int from, int to) {
    if (!isRepeated) {
      return to - from;
    }
    long increments = 0;
    for (int i = from; i < to; i++) {
      increments += repeats[i];
    }
    return increments;
  }

  /**
   * Moves a row to an earlier place, whose own row is given up; its key and user stay where they
   * are and are found there.
   */
  public void move(int row, int to) {
    origins[to] = origins[row];
    metricIndexes[to] = metricIndexes[row];
    deltas[to] = deltas[row];
    repeats[to] = repeats[row];
    timesMillis[to] = timesMillis[row];
    labels[to] = labels[row];
    slots[to] = slots[row];
  }

  /** How many bytes the users of this block have. */
  public int userBytes() {
    return userStarts[size];
  }

  /** A copy of a row's key. */
  public ByteString key(int row) {
    return keys.copy(origins[row]);
  }

  /** A copy of a row's user; empty if it has none. */
  public byte[] user(int row) {
    RowBlock holder = source == null ? this : source;
    int at = origins[row];
    return Arrays.copyOfRange(holder.users, holder.userStarts[at], holder.userStarts[at + 1]);
  }

  /** Whether a distinct metric counts a row: it has a user and a positive delta. */
  public boolean addsUser(int row) {
    RowBlock holder = source == null ? this : source;
    return deltas[row] > 0 && holder.userStarts[origins[row] + 1] > holder.userStarts[origins[row]];
  }

  /**
   * The end, exclusive, of the rows from {@code from} on with its metric and a time in the given
   * minute.
   */
  public int endOfRun(int from, long minuteStartMillis, long minuteEndMillis) {
    int metric = metricIndexes[from];
    int end = from + 1;
    while (end < size
        && metricIndexes[end] == metric
        && timesMillis[end] >= minuteStartMillis
        && timesMillis[end] < minuteEndMillis) {
      end++;
    }
    return end;
  }

  /** The sum of the absolute values of the deltas, or the largest number. */
  public long absoluteSum() {
    long sum = 0;
    for (int i = 0; i < size; i++) {
      sum = AbsoluteSum.add(sum, AbsoluteSum.of(deltas[i]));
    }
    return sum;
  }

  private void loadUsers(BatchColumns columns, int firstRow, int userOffset) {
    if (columns.userLengths.isEmpty()) {
      Arrays.fill(userStarts, 0);
      return;
    }
    int end = 0;
    for (int i = 0; i < size; i++) {
      end += columns.userLengths.get(firstRow + i);
      userStarts[i + 1] = end;
    }
    int start = columns.users.start() + userOffset;
    users = Arrays.copyOfRange(columns.bytes, start, start + end);
  }
}
