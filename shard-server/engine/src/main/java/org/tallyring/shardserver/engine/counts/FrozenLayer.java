package org.tallyring.shardserver.engine.counts;

import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.layer.CellCursor;
import org.tallyring.shardserver.engine.layer.Layer;

/** A former head of a bucket, which stays on the heap until a flush has written it to a file. */
final class FrozenLayer implements Layer {

  private final ExactCounts counts;
  private final long total;
  private final long heapBytes;

  /** Resolves label set slots; null if the slots are key slots. */
  private final @Nullable LabelSetStore sets;

  /** Computed on first use, by any thread, because counting takes a scan. */
  private volatile int cells = -1;

  FrozenLayer(ExactCounts counts, long heapBytes, long total, @Nullable LabelSetStore sets) {
    this.counts = counts;
    this.heapBytes = heapBytes;
    this.total = total;
    this.sets = sets;
  }

  @Override
  public long cells() {
    if (cells < 0) {
      cells = counts.size();
    }
    return cells;
  }

  @Override
  public long total() {
    return total;
  }

  @Override
  public long heapBytes() {
    return heapBytes;
  }

  @Override
  public Layer copy() {
    return new FrozenLayer(counts, heapBytes, total, sets);
  }

  @Override
  public void forEach(CellConsumer consumer) {
    LabelSetStore store = sets;
    counts.forEachRising(
        store == null
            ? (slot, count) -> consumer.accept(slot, 0, count)
            : (set, count) -> consumer.accept(store.keySlot(set), store.combination(set), count));
  }

  @Override
  public void forEachOf(int slot, CellConsumer consumer) {
    LabelSetStore store = sets;
    IntStream cellsOfKey = store == null ? IntStream.of(slot) : store.setsOf(slot);
    cellsOfKey.forEach(cell -> {
      long count = counts.get(cell);
      if (count != 0) {
        consumer.accept(slot, store == null ? 0 : store.combination(cell), count);
      }
    });
  }

  @Override
  public CellCursor cursor() {
    long[] ids = new long[(int) cells()];
    long[] values = new long[ids.length];
    int[] size = {0};
    forEach((slot, combination, count) -> {
      ids[size[0]] = CellCursor.cellOf(slot, combination);
      values[size[0]++] = count;
    });
    if (sets != null) {
      sort(ids, values);
    }
    return new CellCursor() {
      private int next;

      @Override
      public boolean next() {
        if (next == ids.length) {
          return false;
        }
        cell = ids[next];
        count = values[next++];
        return true;
      }
    };
  }

  /** Sorts both arrays by id, with one pass of a radix sort per byte in which the ids differ. */
  static void sort(long[] ids, long[] values) {
    long differing = 0;
    for (long id : ids) {
      differing |= id ^ ids[0];
    }
    long[] sortedIds = new long[ids.length];
    long[] sortedValues = new long[ids.length];
    for (int shift = 0; shift < Long.SIZE; shift += Byte.SIZE) {
      if ((differing >>> shift & 0xFF) == 0) {
        continue;
      }
      int[] starts = new int[257];
      for (long id : ids) {
        starts[(int) (id >>> shift & 0xFF) + 1]++;
      }
      for (int digit = 1; digit < starts.length; digit++) {
        starts[digit] += starts[digit - 1];
      }
      for (int i = 0; i < ids.length; i++) {
        int to = starts[(int) (ids[i] >>> shift & 0xFF)]++;
        sortedIds[to] = ids[i];
        sortedValues[to] = values[i];
      }
      System.arraycopy(sortedIds, 0, ids, 0, ids.length);
      System.arraycopy(sortedValues, 0, values, 0, ids.length);
    }
  }
}
