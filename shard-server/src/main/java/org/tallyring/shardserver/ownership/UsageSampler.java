package org.tallyring.shardserver.ownership;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.ownership.RangeAccounts.Balance;

/**
 * Periodically samples the usage of this shard's ranges, each on its own loop. Meters report the
 * last sample, so scraping them costs a range nothing.
 */
public final class UsageSampler {

  /** The delay between rounds. */
  private static final long PAUSE_SECONDS = 10;

  private final ShardRanges ranges;
  private final ShardMeters meters;
  private final ScheduledExecutorService scheduler;

  public UsageSampler(ShardRanges ranges, ShardMeters meters, ScheduledExecutorService scheduler) {
    this.ranges = ranges;
    this.meters = meters;
    this.scheduler = scheduler;
  }

  /** Schedules the first round. Sampling stops with the scheduler. */
  public void start() {
    scheduler.schedule(this::round, PAUSE_SECONDS, TimeUnit.SECONDS);
  }

  private void round() {
    List<CompletableFuture<@Nullable Balance>> samples = new ArrayList<>();
    ranges.all().forEach(range -> samples.add(range.account()));
    CompletableFuture.allOf(samples.toArray(CompletableFuture[]::new))
        .whenCompleteAsync(
            (all, failure) -> {
              List<Balance> balances = new ArrayList<>();
              for (CompletableFuture<@Nullable Balance> sample : samples) {
                Balance balance = sample.isCompletedExceptionally() ? null : sample.join();
                if (balance != null) {
                  balances.add(balance);
                }
              }
              meters.metrics().hold(balances, ranges.namespaces().keySet());
              meters.limits().show(ranges.namespaces().values(), ranges.quotas());
              start();
            },
            scheduler);
  }
}
