package org.tallyring.shardserver.engine.layer;

import java.util.List;

/** Adds up layers cell by cell. A bucket has few layers, so a linear scan finds the next cell. */
final class MergingCursor extends CellCursor {

  private final CellCursor[] inputs;
  private int open;

  MergingCursor(List<? extends Layer> layers) {
    inputs = new CellCursor[layers.size()];
    for (Layer layer : layers) {
      CellCursor input = layer.cursor();
      if (input.next()) {
        inputs[open++] = input;
      }
    }
  }

  @Override
  public boolean next() {
    while (open > 0) {
      long lowest = inputs[0].cell;
      for (int i = 1; i < open; i++) {
        lowest = Math.min(lowest, inputs[i].cell);
      }
      // Partial sums may wrap. Admission has checked that the bucket's count fits.
      long sum = 0;
      for (int i = open - 1; i >= 0; i--) {
        CellCursor input = inputs[i];
        if (input.cell == lowest) {
          sum += input.count;
          if (!input.next()) {
            inputs[i] = inputs[--open];
          }
        }
      }
      if (sum != 0) {
        cell = lowest;
        count = sum;
        return true;
      }
    }
    return false;
  }
}
