package org.tallyring.shardserver.engine.layer;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.LayerReference;
import org.tallyring.proto.internal.v1.ValueRule;
import org.tallyring.shardserver.history.Blob;

/**
 * An immutable part of a bucket's counts, in memory or in a file. A cell is the count of a key's
 * slot and a combination of label values; the combination is 0 for a metric's own counts.
 * Thread-safe. Layers are compared by identity.
 */
public interface Layer {

  /** Receives cells. */
  interface CellConsumer {

    /** Receives one cell. Only a subtotal can be 0. */
    void accept(int slot, int combination, long count);

    /** Receives one cell of a layer that has a {@link #rule}. */
    default void acceptValue(int slot, int combination, long value, long timeMillis, long order) {
      accept(slot, combination, value);
    }
  }

  /** Receives the cells of layers that have a {@link #rule}. */
  interface ValueConsumer extends CellConsumer {

    @Override
    void acceptValue(int slot, int combination, long value, long timeMillis, long order);

    /** A bucket of values has no layer of counts, other than an empty head. */
    @Override
    default void accept(int slot, int combination, long count) {
      throw new IllegalStateException("a bucket of values has a layer of counts");
    }
  }

  /** How the cells of several layers combine. Without a rule they are counts, which add up. */
  default ValueRule rule() {
    return ValueRule.VALUE_RULE_NONE;
  }

  /** Positive for a layer of {@link SketchCell}s: the highest order of its cells. */
  default long generation() {
    return 0;
  }

  /** The highest generation of some layers; 0 if there is none. */
  static long generationOf(List<Layer> layers) {
    return layers.stream().mapToLong(Layer::generation).max().orElse(0);
  }

  /** The number of cells. */
  long cells();

  /** The sum of all counts, or {@link RunningTotal#UNKNOWN}. */
  long total();

  /** The estimated heap usage. */
  long heapBytes();

  /** Where the layer is stored; null if it is on the heap. */
  default @Nullable LayerReference reference() {
    return null;
  }

  /** The blob that {@link #reference} names; null if it names a file, or nothing. */
  default @Nullable Blob blob() {
    return null;
  }

  /** Returns a layer with the same cells but a new identity, for use in another bucket. */
  Layer copy();

  /** Visits all cells in any order. */
  void forEach(CellConsumer consumer);

  /** Visits cells that add up to the sum of each combination. Their slots are meaningless. */
  default void forEachSubtotal(CellConsumer consumer) {
    forEach(consumer);
  }

  /** Visits the cells of one slot. */
  void forEachOf(int slot, CellConsumer consumer);

  /** The cells by ascending slot and combination. */
  CellCursor cursor();

  /** Like {@link #cursor}, but may skip the cells before one, and does not read ahead. */
  default CellCursor cursorFrom(long first) {
    return cursor();
  }
}
