package org.tallyring.shardserver.engine.layer;

import com.google.protobuf.ByteString;
import java.util.Comparator;
import java.util.List;
import org.tallyring.proto.internal.v1.ValueRule;

/** Iterates over cells in ascending order. It starts before the first cell. */
public abstract class CellCursor {

  /** The current cell's slot in the high half and its combination in the low half. */
  protected long cell;

  protected long count;

  // Only for values.
  protected long timeMillis;
  protected long order;

  // Only for sketches.
  protected ByteString bytes = ByteString.EMPTY;

  /** Packs a slot and a combination into a cell's sort key. */
  public static long cellOf(int slot, int combination) {
    return (long) slot << Integer.SIZE | combination;
  }

  /** The sum of layers, without cells that add up to 0; or the values that their rule chooses. */
  public static CellCursor sumOf(List<? extends Layer> layers) {
    return layers.size() == 1 ? layers.get(0).cursor() : new MergingCursor(layers, Layer::cursor);
  }

  /** As {@link #sumOf}, for layers of sketches, without the cells before one. */
  public static CellCursor from(List<Layer> layers, long first) {
    return new MergingCursor(layers, layer -> layer.cursorFrom(first));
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

  public final long timeMillis() {
    return timeMillis;
  }

  public final long order() {
    return order;
  }

  public final SketchCell sketch() {
    return new SketchCell(count, bytes);
  }

  protected final void set(long value, long valueTimeMillis, long valueOrder) {
    count = value;
    timeMillis = valueTimeMillis;
    order = valueOrder;
  }

  /** The rule of a bucket's layers, one of which may be an empty head that has none. */
  static ValueRule ruleOf(List<? extends Layer> layers) {
    return layers.stream()
        .map(Layer::rule)
        .max(Comparator.naturalOrder())
        .orElse(ValueRule.VALUE_RULE_NONE);
  }
}
