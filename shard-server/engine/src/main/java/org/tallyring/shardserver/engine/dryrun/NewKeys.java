package org.tallyring.shardserver.engine.dryrun;

import java.util.HashSet;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.state.LabelledCounts;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.engine.strategy.Strategy;

/** Finds the rows of a batch that would allocate memory for a new key or label set. */
final class NewKeys {

  private NewKeys() {}

  /**
   * Returns the rows in ascending order. Heavy-hitter metrics have a fixed capacity, so their rows
   * are omitted.
   *
   * @param counts the namespace's state, or null if it has none
   * @param definition the definition under which the batch will be applied
   * @param withLabels whether to include known keys with new label sets
   */
  static int[] rows(
      @Nullable NamespaceCounts counts,
      NamespaceDefinition definition,
      BatchColumns columns,
      boolean withLabels) {
    Set<String> bounded = heavyHitters(definition);
    IntStream.Builder rows = IntStream.builder();
    for (int row = 0; row < columns.rows(); row++) {
      boolean known =
          counts != null
              && counts
                  .keys()
                  .contains(columns.bytes, columns.keyStart(row), columns.keyLength(row))
              && !(withLabels && addsLabelSet(counts, columns, row));
      if (!known && !bounded.contains(columns.metric(columns.metricIndex(row)))) {
        rows.add(row);
      }
    }
    return rows.build().toArray();
  }

  private static boolean addsLabelSet(NamespaceCounts counts, BatchColumns columns, int row) {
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
      if (!Strategy.of(metric).usesSlots()) {
        names.add(metric.getName());
      }
    }
    return names;
  }
}
