package org.tallyring.shardserver.engine.layer;

import java.util.List;

/** Iterates over cells in ascending order. It starts before the first cell. */
public abstract class CellCursor {

  /** The current cell's slot in the high half and its combination in the low half. */
  protected long cell;

  /** The current cell's count. */
  protected long count;

  /** The number that orders a cell. */
  public static long cellOf(int slot, int combination) {
    return (long) slot << Integer.SIZE | combination;
  }

  /** The sum of layers, without cells that add up to 0. */
  public static CellCursor sumOf(List<? extends Layer> layers) {
    return layers.size() == 1 ? layers.get(0).cursor() : new MergingCursor(layers);
  }

  /** Moves to the next cell; false at the end. */
  public abstract boolean next();

  /** The current cell's slot. */
  public final int slot() {
    return (int) (cell >>> Integer.SIZE);
  }

  /** The current cell's combination. */
  public final int combination() {
    return (int) cell;
  }

  /** The current cell's count. */
  public final long count() {
    return count;
  }
}
