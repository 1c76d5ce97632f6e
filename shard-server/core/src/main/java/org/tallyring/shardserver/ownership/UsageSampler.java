package org.tallyring.shardserver.ownership;

import java.util.Iterator;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.coordination.NamespaceCatalog;
import org.tallyring.shardserver.ownership.meter.ShardMeters;
import org.tallyring.shardserver.ownership.term.RangeHandle;

/**
 * Periodically samples the usage of this shard's ranges, each on its own loop. Meters report the
 * last sample, so scraping them costs a range nothing.
 */
public final class UsageSampler {

  /** The delay between rounds. */
  private static final long PAUSE_SECONDS = 10;

  private static final Logger log = LoggerFactory.getLogger(UsageSampler.class);

  /** Above this many metrics, a shard without a cap advises one. */
  private static final int MANY_METRICS = 1_000;

  private final ShardRanges ranges;
  private final ShardMeters meters;
  private final ScheduledExecutorService scheduler;
  private final int maxExportedMetrics;
  private NamespaceCatalog catalog = NamespaceCatalog.EMPTY;
  private boolean advised;

  public UsageSampler(
      ShardRanges ranges,
      ShardMeters meters,
      int maxExportedMetrics,
      ScheduledExecutorService scheduler) {
    this.ranges = ranges;
    this.meters = meters;
    this.maxExportedMetrics = maxExportedMetrics;
    this.scheduler = scheduler;
  }

  /** Schedules the first round. Sampling stops with the scheduler. */
  public void start() {
    scheduler.schedule(this::round, PAUSE_SECONDS, TimeUnit.SECONDS);
  }

  private void follow(NamespaceCatalog next) {
    if (next.changesSince(catalog).isEmpty()) {
      return;
    }
    catalog = next;
    List<NamespaceDefinition> all = next.oldestFirst();
    meters.metrics().follow(all, maxExportedMetrics, ranges.quotas());
    int metrics = all.stream().mapToInt(NamespaceDefinition::getMetricsCount).sum();
    if (maxExportedMetrics == 0 && metrics > MANY_METRICS && !advised) {
      advised = true;
      log.warn(
          "{} metrics each have their own Prometheus series. Cap them with the setting metrics.max-metrics = 200,"
              + " or `tally standalone --metrics-max-metrics 200`",
          metrics);
    }
  }

  private void round() {
    try {
      follow(ranges.namespaces());
    } finally {
      sample(ranges.all().iterator());
    }
  }

  /**
   * Samples one range at a time. A sample reads all counts of its range, and writes must not queue
   * behind those of a whole shard.
   */
  private void sample(Iterator<RangeHandle> left) {
    if (left.hasNext()) {
      var _ = left.next().account().whenCompleteAsync((done, failure) -> sample(left), scheduler);
    } else {
      start();
    }
  }
}
