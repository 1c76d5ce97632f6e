package org.tallyring.shardserver.engine.state;

import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import org.tallyring.proto.criterion.FilterText;
import org.tallyring.proto.v1.Filter;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.label.LabelSets;
import org.tallyring.shardserver.engine.layer.Layer;
import org.tallyring.shardserver.engine.layer.LayerSum;
import org.tallyring.shardserver.engine.slot.CountSum;
import org.tallyring.shardserver.engine.slot.LayeredCounts;
import org.tallyring.shardserver.engine.slot.SlotCounts;
import org.tallyring.topology.window.Interval;

/**
 * Sums the counts by label that pass the filters of one threshold rule. It holds no counts itself,
 * so a flush or a restore cannot change a sum. Confined to the range's writer.
 */
final class FilteredCounts {

  /** Layers are immutable, so the range caches the result of a lookup under this key. */
  private record Lookup(FilteredCounts filter, LayerSum layers, int keySlot) {}

  private final NamespaceCounts namespace;
  private final ThresholdRule rule;

  /** The passing combinations, among the first {@link #evaluated}. */
  private final BitSet passing = new BitSet();

  private int evaluated;

  FilteredCounts(NamespaceCounts namespace, ThresholdRule rule) {
    this.namespace = namespace;
    this.rule = rule;
  }

  /** Whether the metric has counts by label. If not, no increment passes. */
  private boolean isLabelled() {
    return namespace.labelled(rule.getMetric()) != null;
  }

  private LabelledCounts labelled() {
    return Objects.requireNonNull(namespace.labelled(rule.getMetric()));
  }

  /** Whether the batch's label entry {@code number} passes the filters. */
  boolean passes(BatchColumns columns, int number) {
    if (!isLabelled()) {
      return false;
    }
    int combination = labelled().knownCombination(columns, number);
    return combination == KeyTable.NO_SLOT
        ? passes(labelled().valuesOf(columns, number))
        : passes(combination);
  }

  private boolean passes(int combination) {
    for (; evaluated <= combination; evaluated++) {
      passing.set(evaluated, passes(labelled().sets().values(evaluated)));
    }
    return passing.get(combination);
  }

  private boolean passes(byte[] values) {
    List<String> labels = labelled().labels();
    for (Filter filter : rule.getWhereList()) {
      if (!FilterText.accepts(filter, LabelSets.value(values, labels.indexOf(filter.getName())))) {
        return false;
      }
    }
    return true;
  }

  /** The count of a key. Blocks if the lookup in the layers is not cached. */
  long count(Interval interval, int keySlot) {
    LayeredCounts counts = LayeredCounts.of(labelled().counts().reads().parts(interval));
    LayerSum layers = counts.layers();
    long count =
        counts.reads().get(new Lookup(this, layers, keySlot), () -> lookUp(layers, keySlot), 0L);
    LabelSets sets = labelled().sets();
    for (int set : sets.setsOf(keySlot).toArray()) {
      if (passes(sets.combination(set))) {
        for (SlotCounts head : counts.heads()) {
          count += head.get(set);
        }
      }
    }
    return count;
  }

  private long lookUp(LayerSum layers, int keySlot) {
    long[] sum = {0};
    layers.forEachOf(
        keySlot, (same, combination, count) -> sum[0] += passes(combination) ? count : 0);
    return sum[0];
  }

  /** The counts of all keys. May block on history files. */
  SlotCounts byKey(Interval interval) {
    CountSum sum = new CountSum();
    if (!isLabelled()) {
      return sum;
    }
    Layer.CellConsumer cells =
        (keySlot, combination, count) -> {
          if (passes(combination)) {
            sum.add(keySlot, count);
          }
        };
    LayeredCounts counts = LayeredCounts.of(labelled().counts().reads().parts(interval));
    LabelSets sets = labelled().sets();
    counts.layers().forEach(cells);
    for (SlotCounts head : counts.heads()) {
      head.forEach(
          Long.MIN_VALUE,
          (set, count) -> cells.accept(sets.keySlot(set), sets.combination(set), count));
    }
    return sum;
  }
}
