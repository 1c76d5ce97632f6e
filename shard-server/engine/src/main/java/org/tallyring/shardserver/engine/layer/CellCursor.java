package org.tallyring.shardserver.engine.layer;

import java.util.List;

/** Iterates over cells in ascending order. It starts before the first cell. */
public abstract class CellCursor {

  /** The current cell's slot in the high half and its combination in the low half. */
  protected long cell;

  protected long count;

  /** Packs a slot and a combination into a cell's sort key. */
  public static long cellOf(int slot, int combination) {
    return (long) slot << Integer.SIZE | combination;
  }

  /** The sum of layers, without cells that add up to 0. */
  public static CellCursor sumOf(List<? extends Layer> layers) {
    return layers.size() == 1 ? layers.get(0).cursor() : new MergingCursor(layers);
  }

  /** Moves to the next cell; false at the end. */
  public abstract boolean next();

  public final int slot() {
    return (int) (cell >>> Integer.SIZE);
  }

  public final int combination() {
    return (int) cell;
  }

  public final long count() {
    return count;
  }
}
