package org.tallyring.shardserver.engine.layer;

import java.util.List;
import java.util.function.Function;
import org.tallyring.proto.internal.v1.ValueRule;
import org.tallyring.proto.namespace.Values;

/** Combines layers cell by cell. A bucket has few layers, so a linear scan finds the next cell. */
final class MergingCursor extends CellCursor {

  private final CellCursor[] inputs;
  private final ValueRule rule;
  private int open;

  MergingCursor(List<? extends Layer> layers, Function<Layer, CellCursor> cursorOf) {
    rule = ruleOf(layers);
    inputs = new CellCursor[layers.size()];
    for (Layer layer : layers) {
      CellCursor input = cursorOf.apply(layer);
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
      boolean chosen = false;
      for (int i = open - 1; i >= 0; i--) {
        CellCursor input = inputs[i];
        if (input.cell == lowest) {
          sum += input.count;
          if (rule != ValueRule.VALUE_RULE_NONE
              && (!chosen
                  || Values.replaces(
                      rule,
                      input.count,
                      input.timeMillis,
                      input.order,
                      count,
                      timeMillis,
                      order))) {
            set(input.count, input.timeMillis, input.order);
            bytes = input.bytes;
            chosen = true;
          }
          if (!input.next()) {
            inputs[i] = inputs[--open];
          }
        }
      }
      if (chosen || sum != 0) {
        cell = lowest;
        count = chosen ? count : sum;
        return true;
      }
    }
    return false;
  }
}
