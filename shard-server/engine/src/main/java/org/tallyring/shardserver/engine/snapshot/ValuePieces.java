package org.tallyring.shardserver.engine.snapshot;

import static org.tallyring.shardserver.engine.label.SnapshotChecks.require;

import java.util.List;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.state.MetricCounts;

/** Reads the columns that the snapshot pieces of values have in addition to those of counts. */
final class ValuePieces {

  private ValuePieces() {}

  /** Rejects time offsets and orders unless there is one of each per count, or none. */
  static void check(int counts, int timeOffsets, int orders) {
    require(
        timeOffsets == orders && (orders == 0 || orders == counts),
        "the snapshot's values are incomplete");
  }

  /**
   * Adds the cells of a piece to a bucket, if its metric keeps values.
   *
   * @return false if the metric has counts instead, which the caller must add
   * @throws IllegalArgumentException if the piece is of another kind than the metric
   */
  static boolean add(
      MetricCounts metric,
      BucketCounts bucket,
      int[] slots,
      List<Long> values,
      List<Long> timeOffsets,
      List<Long> orders) {
    check(slots.length, timeOffsets.size(), orders.size());
    require(
        orders.size() == (metric.keepsValues() ? slots.length : 0),
        "the snapshot has counts of another strategy");
    for (int i = 0; i < orders.size(); i++) {
      bucket
          .exact()
          .values(metric.valueRule())
          .offer(slots[i], values.get(i), bucket.startMillis() + timeOffsets.get(i), orders.get(i));
    }
    return metric.keepsValues();
  }
}
