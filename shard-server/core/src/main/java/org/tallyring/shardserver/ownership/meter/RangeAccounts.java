package org.tallyring.shardserver.ownership.meter;

import com.google.common.collect.Maps;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.range.NamespaceReport;
import org.tallyring.shardserver.engine.state.MetricCounters;

/**
 * Reports the activity and size of a range's metrics to the shard's meters at each sample.
 *
 * <p>A range's totals include earlier owners and processes, so exporting them would make monotonic
 * counters jump and fall as ranges move. Each term reports only its own growth.
 *
 * <p>Confined to the range's loop.
 */
public final class RangeAccounts {

  private final RangeEngine engine;
  private final MetricMeters meters;
  private final Supplier<List<Long>> changed;
  private final Map<Long, NamespaceReport> last = new HashMap<>();

  /** Uses the engine's current totals as the baseline. */
  public RangeAccounts(RangeEngine engine, ShardMeters meters) {
    this.engine = engine;
    this.meters = meters.metrics();
    this.changed = engine.stats().watch();
    engine
        .reads()
        .namespaces()
        .keySet()
        .forEach(uid -> replace(uid, engine.stats().briefReport(uid)));
  }

  /** Adds the growth since the last sample to the counters. Cheap enough for a hand-off. */
  public void raiseCounters() {
    changed.get().forEach(uid -> update(uid, engine.stats().briefReport(uid)));
  }

  /** Updates the counters and sizes of the namespaces that have changed. */
  public void sample() {
    changed.get().forEach(uid -> update(uid, engine.stats().report(uid)));
  }

  /** Removes the range from the sizes. */
  public void close() {
    List.copyOf(last.keySet()).forEach(uid -> replace(uid, null));
  }

  private void update(long uid, @Nullable NamespaceReport now) {
    NamespaceReport before = replace(uid, now);
    if (now != null) {
      Map<String, MetricCounters> earlier =
          before == null ? Map.of() : Maps.uniqueIndex(before.counters(), MetricCounters::metric);
      now.counters().forEach(each -> meters.grew(earlier.get(each.metric()), each));
    }
  }

  private @Nullable NamespaceReport replace(long uid, @Nullable NamespaceReport now) {
    NamespaceReport before = now == null ? last.remove(uid) : last.put(uid, now);
    if (!Objects.equals(before, now)) {
      meters.held(before, now);
    }
    return before;
  }
}
