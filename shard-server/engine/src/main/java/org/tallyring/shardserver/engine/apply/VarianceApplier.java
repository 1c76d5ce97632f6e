package org.tallyring.shardserver.engine.apply;

import org.tallyring.proto.namespace.Sampling;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.batch.RowBlock;
import org.tallyring.shardserver.engine.event.EventLog;
import org.tallyring.shardserver.engine.state.LabelledCounts;
import org.tallyring.shardserver.engine.state.LabelledMetrics;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.shardserver.engine.state.NamespaceCounts;

/** Adds the variance of weighted rows to the hidden metrics of {@link Sampling}. Reusable. */
final class VarianceApplier {

  private final RowBlock digits = new RowBlock();
  private final RowBlock labelledDigits = new RowBlock();

  /** Never read: the sampled metric emits all events. */
  private final EventLog discardedEvents = new EventLog(0);

  /** Adds a run of rows that have one metric and one base-resolution bucket. */
  void add(
      NamespaceCounts namespace,
      String metric,
      long batch,
      BatchColumns columns,
      RowBlock rows,
      int from,
      int to) {
    for (int index = 0; index < Sampling.DIGITS; index++) {
      digits.clear();
      for (int row = from; row < to; row++) {
        double variance = columns.variance(rows.indexInBatch(row));
        long digit = Sampling.digit(Math.abs(variance), index);
        if (digit != 0) {
          digits.appendWithDelta(rows, row, variance < 0 ? -digit : digit);
        }
      }
      if (digits.size > 0) {
        MetricCounts counts =
            namespace.metricTable().forWriting(Sampling.digitMetric(metric, index));
        counts.writer().moveTo(rows.timesMillis[from]);
        counts
            .writer()
            .add(
                batch,
                0,
                LabelledCounts.NEVER_FINAL_MILLIS,
                digits,
                0,
                digits.size,
                discardedEvents);
        LabelledMetrics labelled = namespace.metricTable().labelledMetrics();
        if (labelled != null) {
          labelled.add(counts, batch, 0, columns, digits, 0, digits.size, labelledDigits);
        }
      }
    }
  }
}
