package org.tallyring.shardserver.engine.counts;

import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.ValueRule;
import org.tallyring.shardserver.engine.layer.CellCursor;
import org.tallyring.shardserver.engine.layer.Layer;
import org.tallyring.shardserver.engine.layer.RunningTotal;

/** A former head of a bucket of values, which stays on the heap until a flush has written it. */
final class FrozenValues implements Layer {

  private final ValueCells cells;

  /** Resolves label set slots; null if the slots are key slots. */
  private final @Nullable LabelSetStore sets;

  FrozenValues(ValueCells cells, @Nullable LabelSetStore sets) {
    this.cells = cells;
    this.sets = sets;
  }

  @Override
  public ValueRule rule() {
    return cells.rule();
  }

  @Override
  public long cells() {
    return cells.size();
  }

  @Override
  public long total() {
    return RunningTotal.UNKNOWN;
  }

  @Override
  public long heapBytes() {
    return cells.bytes();
  }

  @Override
  public Layer copy() {
    return new FrozenValues(cells, sets);
  }

  @Override
  public void forEach(CellConsumer consumer) {
    cells.visitAll(withKeys(consumer));
  }

  @Override
  public void forEachOf(int slot, CellConsumer consumer) {
    (sets == null ? IntStream.of(slot) : sets.setsOf(slot))
        .forEach(cell -> cells.visit(cell, withKeys(consumer)));
  }

  private ValueCells.Visitor withKeys(CellConsumer consumer) {
    return (slot, value, time, order) ->
        consumer.acceptValue(keySlot(slot), combination(slot), value, time, order);
  }

  private int keySlot(int slot) {
    return sets == null ? slot : sets.keySlot(slot);
  }

  private int combination(int slot) {
    return sets == null ? 0 : sets.combination(slot);
  }

  @Override
  public CellCursor cursor() {
    long[] ids = new long[cells.size()];
    long[] slots = new long[ids.length];
    int[] size = {0};
    cells.visitAll((slot, value, time, order) -> {
      ids[size[0]] = CellCursor.cellOf(keySlot(slot), combination(slot));
      slots[size[0]++] = slot;
    });
    if (sets != null) {
      FrozenLayer.sort(ids, slots);
    }
    return new CellCursor() {
      private int next;

      @Override
      public boolean next() {
        if (next == ids.length) {
          return false;
        }
        cell = ids[next];
        cells.visit(
            (int) slots[next++], (slot, value, time, position) -> set(value, time, position));
        return true;
      }
    };
  }
}
