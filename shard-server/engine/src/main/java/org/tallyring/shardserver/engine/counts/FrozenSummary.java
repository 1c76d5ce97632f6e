package org.tallyring.shardserver.engine.counts;

import com.google.common.base.Suppliers;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.ValueRule;
import org.tallyring.shardserver.engine.layer.CellCursor;
import org.tallyring.shardserver.engine.layer.Layer;
import org.tallyring.shardserver.engine.layer.RunningTotal;
import org.tallyring.shardserver.engine.layer.SketchCell;

/** A former head of a bucket of sketches, which stays on the heap until a flush has written it. */
final class FrozenSummary implements Layer {

  /** Sorted cell ids, and the position of each in {@code cells}. */
  private final class Index {
    final List<Supplier<SketchCell>> cells = new ArrayList<>();
    final long[] ids;
    final long[] positions;

    Index() {
      ids = new long[summary.entries()];
      positions = LongStream.range(0, ids.length).toArray();
      summary.forEachCell((cell, slot) -> {
        ids[cells.size()] =
            sets != null
                ? CellCursor.cellOf(sets.keySlot(slot), sets.combination(slot))
                : CellCursor.cellOf(slot, summary.storesKeys() ? (int) previous + cells.size() : 0);
        cells.add(cell);
      });
      if (sets != null) {
        FrozenLayer.sort(ids, positions);
      }
    }
  }

  private final Summary summary;

  /** The generation of the bucket's earlier layers. */
  private final long previous;

  private final long generation;

  /** Resolves label set slots; null if the slots are key slots. */
  private final @Nullable LabelSetStore sets;

  /** Retained only after a lookup, because it can be larger than the summary. */
  private final Supplier<Index> forLookups;

  FrozenSummary(Summary summary, long previous, @Nullable LabelSetStore sets) {
    this.summary = summary;
    this.previous = previous;
    // Cells by name must not replace earlier ones, so generations leave room for their numbers.
    this.generation = previous + (summary.storesKeys() ? summary.entries() : 1);
    this.sets = sets;
    this.forLookups = Suppliers.memoize(Index::new);
  }

  @Override
  public ValueRule rule() {
    return ValueRule.VALUE_RULE_LAST;
  }

  @Override
  public long generation() {
    return generation;
  }

  @Override
  public long cells() {
    return summary.entries();
  }

  @Override
  public long total() {
    return RunningTotal.UNKNOWN;
  }

  @Override
  public long heapBytes() {
    return summary.bytes();
  }

  @Override
  public Layer copy() {
    return new FrozenSummary(summary, previous, sets);
  }

  @Override
  public void forEach(CellConsumer consumer) {
    visit(cursor(), Integer.MAX_VALUE, consumer);
  }

  @Override
  public void forEachOf(int slot, CellConsumer consumer) {
    visit(cursorFrom(CellCursor.cellOf(slot, 0)), slot, consumer);
  }

  private void visit(CellCursor cells, int lastSlot, CellConsumer consumer) {
    while (cells.next() && cells.slot() <= lastSlot) {
      consumer.acceptValue(cells.slot(), cells.combination(), cells.count(), 0, generation);
    }
  }

  @Override
  public CellCursor cursorFrom(long first) {
    int found = Arrays.binarySearch(forLookups.get().ids, first);
    return cursor(forLookups.get(), found < 0 ? ~found : found);
  }

  @Override
  public CellCursor cursor() {
    return cursor(new Index(), 0);
  }

  private CellCursor cursor(Index index, int start) {
    return new CellCursor() {
      private int next = start;

      @Override
      public boolean next() {
        if (next == index.ids.length) {
          return false;
        }
        cell = index.ids[next];
        SketchCell sketch = index.cells.get((int) index.positions[next++]).get();
        set(sketch.count(), 0, generation);
        bytes = sketch.bytes();
        return true;
      }
    };
  }
}
