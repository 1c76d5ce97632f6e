package org.tallyring.shardserver.engine.range;

import org.tallyring.shardserver.engine.bucket.StateSize;
import org.tallyring.shardserver.engine.deduplication.EventIds;
import org.tallyring.shardserver.engine.state.MetricCounters;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.shardserver.engine.state.NamespaceCounts;

/**
 * The additive statistics of a namespace in a range, or of all of them.
 *
 * @param headBytes the heap that the next flush frees
 * @param runHits the number of event ids that were found in flushed runs
 */
public record Measurement(
    StateSize size,
    long headBytes,
    long keys,
    long lateIncrements,
    long beyondRetention,
    long runHits) {

  static final Measurement NONE = new Measurement(StateSize.NONE, 0, 0, 0, 0, 0);

  /** This sum after one of its terms has changed. */
  Measurement replace(Measurement before, Measurement after) {
    return new Measurement(
        size.minus(before.size).plus(after.size),
        headBytes - before.headBytes + after.headBytes,
        keys - before.keys + after.keys,
        lateIncrements - before.lateIncrements + after.lateIncrements,
        beyondRetention - before.beyondRetention + after.beyondRetention,
        runHits - before.runHits + after.runHits);
  }

  static Measurement of(NamespaceCounts counts, StateSize size, long headBytes) {
    long late = 0;
    long beyond = 0;
    for (MetricCounts metric : counts.metrics()) {
      late += metric.writer().lateIncrements();
      beyond += metric.writer().beyondRetention();
    }
    EventIds ids = counts.eventIds();
    return new Measurement(
        size, headBytes, counts.keys().keyCount(), late, beyond, ids == null ? 0 : ids.runHits());
  }

  /** The statistics of a namespace that is not loaded. */
  static Measurement of(NamespaceReport report) {
    long late = 0;
    long beyond = 0;
    for (MetricCounters metric : report.counters()) {
      late += metric.lateIncrements();
      beyond += metric.beyondRetention();
    }
    return new Measurement(StateSize.NONE, 0, report.keys(), late, beyond, 0);
  }

  Measurement plusBytes(long bytes) {
    return new Measurement(
        size.plus(new StateSize(bytes, 0)),
        headBytes,
        keys,
        lateIncrements,
        beyondRetention,
        runHits);
  }
}
