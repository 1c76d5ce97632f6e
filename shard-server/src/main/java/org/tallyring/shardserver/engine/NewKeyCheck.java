package org.tallyring.shardserver.engine;

import java.util.HashSet;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.batch.EventIdColumn;
import org.tallyring.shardserver.engine.state.LabelledCounts;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.engine.strategy.Strategy;

/** Which rows of a batch would take memory for keys, or sets of labels, that are not known yet. */
final class NewKeyCheck {

  private NewKeyCheck() {}

  /**
   * The rows, rising. Heavy hitters have room for so many keys and no more, so theirs are never
   * among them, unless an event id must be remembered with the key.
   *
   * @param counts what is held of the namespace; null if nothing is
   * @param definition what the batch will be counted by
   * @param withLabels whether known keys with new sets of labels are meant too
   * @param keylessIds whether an event id can be remembered without its key
   */
  static int[] rows(
      @Nullable NamespaceCounts counts,
      NamespaceDefinition definition,
      BatchColumns columns,
      boolean withLabels,
      boolean keylessIds) {
    Set<String> bounded =
        EventIdColumn.isIn(columns) && !keylessIds ? Set.of() : heavyHitters(definition);
    IntStream.Builder rows = IntStream.builder();
    for (int row = 0; row < columns.rows(); row++) {
      boolean known =
          counts != null
              && counts
                  .keys()
                  .contains(columns.bytes, columns.keyStart(row), columns.keyLength(row))
              && !(withLabels && addsSet(counts, columns, row));
      if (!known && !bounded.contains(columns.metric(columns.metricIndex(row)))) {
        rows.add(row);
      }
    }
    return rows.build().toArray();
  }

  private static boolean addsSet(NamespaceCounts counts, BatchColumns columns, int row) {
    LabelledCounts labelled = counts.labelled(columns.metric(columns.metricIndex(row)));
    if (labelled == null) {
      return false;
    }
    int keySlot = counts.keys().slotOf(columns.key(row).toByteArray());
    return labelled.wouldAddSet(keySlot, columns, row);
  }

  private static Set<String> heavyHitters(NamespaceDefinition definition) {
    Set<String> names = new HashSet<>();
    for (MetricDefinition metric : definition.getMetricsList()) {
      if (Strategy.of(metric) instanceof Strategy.HeavyHitters) {
        names.add(metric.getName());
      }
    }
    return names;
  }
}
