package org.tallyring.query.scan;

import java.util.Arrays;
import java.util.Comparator;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntPredicate;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.KeyRow;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ValueRule;

/**
 * Immutable rows of a ranking, by ascending slot. Thread-safe.
 *
 * <p>The top rows take one pass. The rows are sorted for any other selection, and once passes have
 * cost as much as sorting.
 */
final class RankedRows {

  /** Sorting costs about as much as this many passes. */
  private static final int PASSES_PER_SORT = 16;

  /** Inserting a row by binary search costs about as much as sorting this many. */
  private static final int ROWS_PER_INSERTION = 16;

  /** Sorting this many rows takes less than a millisecond. */
  private static final int FEW_ROWS = 2_048;

  /** Collects rows by ascending slot. */
  static final class Builder {

    /** Whether rows have event times, which order ties or decide the next change of a value. */
    final boolean timed;

    private final ScanPlan plan;
    private final RangeKeys keys;
    private final int[] slots;
    private final long[] values;
    private final long[] times;
    private int size;

    Builder(ScanPlan plan, RangeKeys keys, int capacity) {
      this.plan = plan;
      this.keys = keys;
      timed =
          plan.getFirstTies()
              || (!plan.hasScoring() && plan.getColumns(0).getRule() != ValueRule.VALUE_RULE_NONE);
      slots = new int[capacity];
      values = new long[capacity];
      times = new long[timed ? capacity : 0];
    }

    /** Returns the index of the added row. */
    int add(int slot, long value, long timeMillis) {
      slots[size] = slot;
      values[size] = value;
      if (timed) {
        times[size] = timeMillis;
      }
      return size++;
    }

    int add(RankedRows from, int row) {
      return add(from.slots[row], from.values[row], from.timeMillis(row));
    }

    RankedRows build() {
      return new RankedRows(this);
    }
  }

  final ScanPlan plan;
  final RangeKeys keys;
  final int[] slots;
  final long[] values;
  private final long[] times;
  private final AtomicLong passes = new AtomicLong();

  /** The rows in rank order. */
  private volatile int @Nullable [] sorted;

  private RankedRows(Builder rows) {
    plan = rows.plan;
    keys = rows.keys;
    boolean full = rows.size == rows.slots.length;
    slots = full ? rows.slots : Arrays.copyOf(rows.slots, rows.size);
    values = full ? rows.values : Arrays.copyOf(rows.values, rows.size);
    times = full || !rows.timed ? rows.times : Arrays.copyOf(rows.times, rows.size);
  }

  int size() {
    return slots.length;
  }

  /** The approximate heap size, once sorted. */
  long bytes() {
    return 16L * slots.length + 8L * times.length;
  }

  /** Whether a selection visits only a few rows. */
  boolean isIndexed() {
    return sorted != null || size() <= FEW_ROWS;
  }

  /** The row of a slot; negative if there is none. */
  int find(int slot) {
    return Arrays.binarySearch(slots, slot);
  }

  /** As {@link #find}, for ascending slots. Each search continues from the previous one. */
  IntUnaryOperator finder() {
    int[] from = {0};
    return slot -> {
      int step = 1;
      while (from[0] + step < size() && slots[from[0] + step] <= slot) {
        from[0] += step;
        step *= 2;
      }
      return Arrays.binarySearch(slots, from[0], Math.min(size(), from[0] + step), slot);
    };
  }

  long timeMillis(int row) {
    return times.length == 0 ? 0 : times[row];
  }

  /** The time that orders equal values. */
  long tieMillis(int row) {
    return plan.getFirstTies() ? times[row] : 0;
  }

  /**
   * A copy without some slots and with other rows. It stays sorted if that is cheaper than sorting
   * it again.
   *
   * @param dropped ascending; includes each slot that is both here and in {@code inserted}
   */
  RankedRows with(int[] dropped, RankedRows inserted) {
    int[] moved = new int[size()];
    int kept = size();
    for (int row = 0, next = 0; row < size() && next < dropped.length; ) {
      int order = Integer.compare(slots[row], dropped[next]);
      if (order == 0) {
        moved[row] = -1;
        kept--;
      }
      row += order <= 0 ? 1 : 0;
      next += order >= 0 ? 1 : 0;
    }
    Builder rows = new Builder(plan, inserted.keys, kept + inserted.size());
    int[] placed = new int[inserted.size()];
    for (int row = 0, next = 0; row <= size(); row++) {
      for (; next < placed.length && (row == size() || inserted.slots[next] < slots[row]); next++) {
        placed[next] = rows.add(inserted, next);
      }
      if (row < size() && moved[row] == 0) {
        moved[row] = rows.add(this, row);
      }
    }
    RankedRows merged = rows.build();
    int[] order = sorted;
    if (order != null && placed.length <= size() / ROWS_PER_INSERTION) {
      merged.sorted =
          merged.merge(
              renumber(order, moved, kept), renumber(inserted.sort(), placed, placed.length));
    }
    return merged;
  }

  /** The rows of the slots that pass a test. They stay sorted. */
  RankedRows only(IntPredicate passes) {
    Builder rows = new Builder(plan, keys, size());
    int[] moved = new int[size()];
    for (int row = 0; row < size(); row++) {
      moved[row] = passes.test(slots[row]) ? rows.add(this, row) : -1;
    }
    RankedRows kept = rows.build();
    int[] order = sorted;
    kept.sorted = order == null ? null : renumber(order, moved, kept.size());
    return kept;
  }

  private static int[] renumber(int[] rows, int[] numbers, int size) {
    int[] renumbered = new int[size];
    int next = 0;
    for (int row : rows) {
      if (numbers[row] >= 0) {
        renumbered[next++] = numbers[row];
      }
    }
    return renumbered;
  }

  private int[] merge(int[] many, int[] few) {
    int[] all = new int[size()];
    int from = 0;
    for (int i = 0; i < few.length; i++) {
      int inserted = few[i];
      int to = endOfPrefix(many, from, row -> compare(row, inserted) < 0);
      System.arraycopy(many, from, all, from + i, to - from);
      all[to + i] = inserted;
      from = to;
    }
    System.arraycopy(many, from, all, from + few.length, many.length - from);
    return all;
  }

  /** The rows in rank order. The caller must not change them. */
  int[] sort() {
    int[] order = sorted;
    return order == null ? sortOnce() : order;
  }

  private synchronized int[] sortOnce() {
    int[] order = Objects.requireNonNullElseGet(sorted, () -> RowSort.of(this));
    sorted = order;
    return order;
  }

  int compare(int row, int other) {
    int byValue = RowOrder.compare(plan.getAscending(), values[row], values[other]);
    int byTime = byValue != 0 ? byValue : Long.compare(tieMillis(row), tieMillis(other));
    return byTime != 0 ? byTime : keys.compare(slots[row], slots[other]);
  }

  /** Compares rows with one that need not be among them: negative for those that rank before it. */
  private IntUnaryOperator comparedWith(KeyRow pivot) {
    byte[] key = pivot.getKey().toByteArray();
    return row -> compare(row, pivot, key, false);
  }

  /** Compares a row with a pivot, whose key is given as an array too. */
  int compare(int row, KeyRow pivot, byte[] key, boolean onlyValue) {
    int byValue = RowOrder.compare(plan.getAscending(), values[row], pivot.getValue());
    if (byValue != 0 || onlyValue) {
      return byValue;
    }
    int byTime = Long.compare(tieMillis(row), pivot.getTimeMillis());
    return byTime != 0 ? byTime : keys.compare(slots[row], key);
  }

  /**
   * The number of rows that rank before a pivot. Every rank does this in every range, so it avoids
   * the indirect calls of {@link #endOfPrefix}.
   */
  int countBefore(KeyRow pivot, boolean onlyValue) {
    if (size() == 0) {
      return 0;
    }
    byte[] key = pivot.getKey().toByteArray();
    return endOfPrefix(sort(), 0, row -> compare(row, pivot, key, onlyValue) < 0);
  }

  /** The index of the first row that fails a test which holds for a prefix. */
  static int endOfPrefix(int[] order, int from, IntPredicate test) {
    int low = from;
    for (int high = order.length; low < high; ) {
      int middle = (low + high) >>> 1;
      if (test.test(order[middle])) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /**
   * The rows next to a pivot, nearest first.
   *
   * @param pivot null for the start of the ranking
   * @param direction 1 for the rows after it, -1 for those before it
   */
  IntStream nearest(@Nullable KeyRow pivot, int direction, int limit, IntPredicate visible) {
    IntUnaryOperator side = pivot == null ? row -> 1 : comparedWith(pivot);
    int[] order = pivot != null || passes.incrementAndGet() > PASSES_PER_SORT ? sort() : sorted;
    if (order != null) {
      int first =
          direction > 0
              ? endOfPrefix(order, 0, row -> side.applyAsInt(row) <= 0)
              : endOfPrefix(order, 0, row -> side.applyAsInt(row) < 0) - 1;
      return IntStream.iterate(first, at -> at >= 0 && at < size(), at -> at + direction)
          .map(at -> order[at])
          .filter(visible)
          .limit(limit);
    }
    Comparator<Integer> byRank = this::compare;
    PriorityQueue<Integer> heap = new PriorityQueue<>(byRank.reversed());
    int farthest = -1;
    for (int row = 0;
        row < size();
        row = farthest < 0 ? row + 1 : nextReaching(values[farthest], row + 1)) {
      if ((farthest < 0 || compare(row, farthest) < 0) && visible.test(row)) {
        heap.add(row);
        if (heap.size() > limit) {
          heap.remove();
        }
        farthest = heap.size() == limit ? heap.element() : -1;
      }
    }
    return heap.stream().sorted(byRank).mapToInt(Integer::intValue);
  }

  /** Skips the rows that rank after a value, which are nearly all. */
  private int nextReaching(long value, int from) {
    long flip = plan.getAscending() ? -1 : 0;
    int row = from;
    while (row < values.length && (values[row] ^ flip) < (value ^ flip)) {
      row++;
    }
    return row;
  }
}
