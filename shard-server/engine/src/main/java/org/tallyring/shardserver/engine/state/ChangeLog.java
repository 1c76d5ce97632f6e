package org.tallyring.shardserver.engine.state;

import java.lang.ref.WeakReference;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.batch.RowBlock;
import org.tallyring.shardserver.engine.key.KeyTable;

/**
 * The recent increments of one metric in one range, from which its views are updated. It is derived
 * state, and never affects {@code apply}. Confined to the range's writer, except where stated.
 *
 * <p>Only a {@link Position} holds the rows after it strongly. So rows are freed once every view
 * has read them, and the log ends with the last view, without either having to tell the writer.
 */
public final class ChangeLog {

  private static final int ROW_BYTES = 2 * Integer.BYTES + 2 * Long.BYTES;
  private static final int MIN_CHUNK_ROWS = 16;
  private static final int MAX_CHUNK_ROWS = 4_096;
  private static final long CLOSED = -1;

  /**
   * Receives increments. The combination is {@link KeyTable#NO_SLOT} for one without label values.
   */
  public interface Visitor {
    void accept(int slot, int combination, long amount, long timeMillis);
  }

  private static final class Chunk {
    final long start;
    final int[] slots;
    final int[] combinations;
    final long[] amounts;
    final long[] times;
    int size;
    @Nullable Chunk next;

    Chunk(long start, int capacity) {
      this.start = start;
      slots = new int[capacity];
      combinations = new int[capacity];
      amounts = new long[capacity];
      times = new long[capacity];
      Arrays.fill(combinations, KeyTable.NO_SLOT);
    }
  }

  /** The end of the log at one moment. */
  public final class Position {
    private final Chunk chunk;
    private final long row = end;
    private final long maxBytes = ROW_BYTES * maxRows;

    private Position(Chunk chunk) {
      this.chunk = chunk;
    }

    /** Whether nothing has changed since. Any thread may call it. */
    public boolean isLatest() {
      return row == end;
    }

    /** Reports the log, with the most heap that it can take. Any thread may call it. */
    public void forEachPart(ObjLongConsumer<Object> parts) {
      parts.accept(ChangeLog.this, maxBytes);
    }

    /** The increments up to a later position; null if they are not all known. */
    public @Nullable Changes until(Position later) {
      List<Chunk> between = new ArrayList<>();
      for (Chunk each = chunk; each != null; each = each.next) {
        between.add(each);
        if (each == later.chunk) {
          return new Changes(between, row, later.row);
        }
      }
      return null;
    }
  }

  /** The increments between two positions. Any thread may read them. */
  public static final class Changes {
    private final List<Chunk> chunks;
    private final long from;
    private final long to;

    private Changes(List<Chunk> chunks, long from, long to) {
      this.chunks = chunks;
      this.from = from;
      this.to = to;
    }

    public long size() {
      return to - from;
    }

    /** Visits the increments of one slot, or with {@link KeyTable#NO_SLOT} of all. */
    public void forEach(int slot, Visitor visitor) {
      for (int i = 0; i < chunks.size(); i++) {
        Chunk chunk = chunks.get(i);
        int end = (int) ((i + 1 < chunks.size() ? chunks.get(i + 1).start : to) - chunk.start);
        for (int row = (int) Math.max(0, from - chunk.start); row < end; row++) {
          if (slot == KeyTable.NO_SLOT || slot == chunk.slots[row]) {
            visitor.accept(
                chunk.slots[row], chunk.combinations[row], chunk.amounts[row], chunk.times[row]);
          }
        }
      }
    }
  }

  private final Deque<WeakReference<Chunk>> chunks = new ArrayDeque<>();

  /** The number of rows that were ever appended. */
  private volatile long end;

  /** With more changes than keys, a scan is about as cheap. */
  private long maxRows;

  private @Nullable Chunk tail() {
    return chunks.isEmpty() ? null : chunks.getLast().get();
  }

  /** Takes the number of keys, because the log must not keep an evicted key table on the heap. */
  Position position(int keys) {
    maxRows = Math.max(2 * RowBlock.CAPACITY, keys);
    Chunk tail = tail();
    return new Position(tail == null ? addChunk(MIN_CHUNK_ROWS) : tail);
  }

  private Chunk addChunk(int capacity) {
    Chunk chunk = new Chunk(end, capacity);
    chunks.add(new WeakReference<>(chunk));
    return chunk;
  }

  /** Appends a run of rows. Returns false if no view can read them. */
  boolean append(RowBlock rows, int from, int to) {
    Chunk tail = tail();
    if (tail == null) {
      return false;
    }
    int count = to - from;
    if (tail.size + count > tail.slots.length) {
      long capacity = Math.min(2L * tail.slots.length, Math.min(MAX_CHUNK_ROWS, maxRows / 4));
      Chunk added = addChunk(Math.max(count, (int) capacity));
      tail.next = added;
      tail = added;
      truncate();
    }
    System.arraycopy(rows.slots, from, tail.slots, tail.size, count);
    System.arraycopy(rows.deltas, from, tail.amounts, tail.size, count);
    System.arraycopy(rows.timesMillis, from, tail.times, tail.size, count);
    tail.size += count;
    end = tail.start + tail.size;
    return true;
  }

  /** Sets the combinations of the run that was just appended. */
  void setCombinations(int[] combinations, int count) {
    Chunk tail = tail();
    if (tail != null) {
      System.arraycopy(combinations, 0, tail.combinations, tail.size - count, count);
    }
  }

  private void truncate() {
    while (chunks.size() > 1) {
      Chunk oldest = chunks.getFirst().get();
      if (oldest != null && end - oldest.start <= maxRows) {
        return;
      }
      if (oldest != null) {
        oldest.next = null;
      }
      chunks.removeFirst();
    }
  }

  void close() {
    end = CLOSED;
  }
}
