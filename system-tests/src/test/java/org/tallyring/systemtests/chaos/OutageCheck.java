package org.tallyring.systemtests.chaos;

import java.io.UncheckedIOException;
import java.util.List;
import java.util.NavigableSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.tallyring.systemtests.driver.ClusterApi;

/** Polls the aggregator's health, to find write outages that it did not report in time. */
final class OutageCheck implements AutoCloseable {

  private static final long POLL_MILLIS = 500;

  /** The times at which health was not {@code serving}, on the load's clock. */
  private final NavigableSet<Long> reports = new ConcurrentSkipListSet<>();

  private final ScheduledExecutorService polls = Executors.newSingleThreadScheduledExecutor();

  OutageCheck(ClusterApi aggregator, LongSupplier clock) {
    var unused =
        polls.scheduleWithFixedDelay(
            () -> {
              if (!isServing(aggregator)) {
                reports.add(clock.getAsLong());
              }
            },
            0,
            POLL_MILLIS,
            TimeUnit.MILLISECONDS);
  }

  private static boolean isServing(ClusterApi aggregator) {
    try {
      return aggregator.get("/healthz").body().path("status").asText().equals("serving");
    } catch (UncheckedIOException unreachable) {
      return false;
    }
  }

  /**
   * Returns the outages that health did not report within {@link WriteGaps#OUTAGE} of their start.
   */
  List<WriteGaps.Gap> unreported(List<WriteGaps.Gap> outages) {
    return outages.stream()
        .filter(
            gap -> reports.subSet(gap.from(), gap.from() + WriteGaps.OUTAGE.toNanos()).isEmpty())
        .toList();
  }

  @Override
  public void close() {
    polls.shutdownNow();
  }
}
