package org.tallyring.systemtests.chaos;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.tallyring.systemtests.driver.ClusterApi;

/**
 * Polls the aggregators' health, to find write outages that none reported in time. A failed poll
 * counts as a report only if no aggregator is reachable.
 */
final class OutageCheck implements AutoCloseable {

  private static final long POLL_MILLIS = 500;

  /** The times at which health reported an outage, on the load's clock. */
  private final NavigableSet<Long> reports = new ConcurrentSkipListSet<>();

  private final Set<ClusterApi> reachable = ConcurrentHashMap.newKeySet();
  private final ScheduledExecutorService polls;
  private final long startedAt;

  OutageCheck(List<ClusterApi> aggregators, LongSupplier clock) {
    startedAt = clock.getAsLong();
    // A frozen aggregator blocks its thread.
    polls = Executors.newScheduledThreadPool(aggregators.size());
    for (ClusterApi aggregator : aggregators) {
      var _ =
          polls.scheduleWithFixedDelay(
              () -> {
                if (reportsOutage(aggregator)) {
                  reports.add(clock.getAsLong());
                }
              },
              0,
              POLL_MILLIS,
              TimeUnit.MILLISECONDS);
    }
  }

  private boolean reportsOutage(ClusterApi aggregator) {
    try {
      JsonNode health = aggregator.get("/healthz").body();
      reachable.add(aggregator);
      // The status alone would not do: missing replicas also degrade it.
      return health.path("status").asText().equals("not_serving")
          || health.has("ranges_unwritable")
          || health.has("out_of_touch")
          || !health.path("ranges_included").equals(health.path("ranges_total"));
    } catch (UncheckedIOException unreachable) {
      reachable.remove(aggregator);
      return reachable.isEmpty();
    }
  }

  /**
   * Returns the outages that health did not report within {@link WriteGaps#OUTAGE} of their start.
   * It omits those that began before the polls.
   */
  List<WriteGaps.Gap> unreported(List<WriteGaps.Gap> outages) {
    return outages.stream()
        .filter(gap -> gap.from() >= startedAt)
        .filter(
            gap -> reports.subSet(gap.from(), gap.from() + WriteGaps.OUTAGE.toNanos()).isEmpty())
        .toList();
  }

  @Override
  public void close() {
    polls.shutdownNow();
  }
}
