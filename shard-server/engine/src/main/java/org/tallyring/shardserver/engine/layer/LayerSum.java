package org.tallyring.shardserver.engine.layer;

import java.util.List;

/** A signed sum of layers. A cell is visited once for each layer that has it. */
public record LayerSum(List<Layer> added, List<Layer> subtracted) {

  /** Visits all cells. Blocks. */
  public void forEach(Layer.CellConsumer consumer) {
    added.forEach(layer -> layer.forEach(consumer));
    subtracted.forEach(layer -> layer.forEach(negating(consumer)));
  }

  /** Visits cells that add up to the sum of each combination. Blocks. */
  public void forEachSubtotal(Layer.CellConsumer consumer) {
    added.forEach(layer -> layer.forEachSubtotal(consumer));
    subtracted.forEach(layer -> layer.forEachSubtotal(negating(consumer)));
  }

  /** Visits the cells of one slot. Blocks. */
  public void forEachOf(int slot, Layer.CellConsumer consumer) {
    added.forEach(layer -> layer.forEachOf(slot, consumer));
    subtracted.forEach(layer -> layer.forEachOf(slot, negating(consumer)));
  }

  private static Layer.CellConsumer negating(Layer.CellConsumer consumer) {
    return (slot, combination, count) -> consumer.accept(slot, combination, -count);
  }
}
