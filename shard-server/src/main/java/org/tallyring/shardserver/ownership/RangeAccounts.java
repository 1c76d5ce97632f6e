package org.tallyring.shardserver.ownership;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.tallyring.shardserver.engine.MetricCounters;
import org.tallyring.shardserver.engine.MetricSummary;
import org.tallyring.shardserver.engine.RangeEngine;

/**
 * Reports the activity of a range's metrics to the shard's meters at each sample.
 *
 * <p>A range's totals include earlier owners and processes, so exporting them would make monotonic
 * counters jump and fall as ranges move. Each term reports only its own growth.
 *
 * <p>Confined to the range's loop.
 */
final class RangeAccounts {

  /**
   * The size of a range.
   *
   * @param metrics all metrics ever counted in it
   * @param keys distinct keys, over all namespaces
   * @param watermarks in epoch milliseconds, by namespace
   */
  record Balance(
      List<MetricSummary> metrics,
      long keys,
      Map<String, Long> eventIdDiskBytes,
      Map<String, Long> watermarks) {}

  private record Counted(long namespaceUid, String metric) {
    static Counted of(MetricCounters tally) {
      return new Counted(tally.namespaceUid(), tally.metric());
    }
  }

  private final RangeEngine engine;
  private final ShardMeters meters;
  private Map<Counted, MetricCounters> last = new HashMap<>();

  /** Uses the engine's current totals as the baseline. */
  RangeAccounts(RangeEngine engine, ShardMeters meters) {
    this.engine = engine;
    this.meters = meters;
    engine.stats().counters().forEach(tally -> last.put(Counted.of(tally), tally));
  }

  /** Adds the growth since the last call to the counters. */
  void raiseCounters() {
    Map<Counted, MetricCounters> next = new HashMap<>();
    for (MetricCounters tally : engine.stats().counters()) {
      meters.metrics().grew(last.get(Counted.of(tally)), tally);
      next.put(Counted.of(tally), tally);
    }
    last = next;
  }

  /** Updates the counters and measures the range. Slow, see {@link RangeEngine#accounts}. */
  Balance balance() {
    raiseCounters();
    return new Balance(
        engine.stats().summaries(),
        engine.stats().keys(),
        engine.history().eventIdDiskBytes(),
        engine.stats().watermarks());
  }
}
