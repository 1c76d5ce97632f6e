package org.tallyring.cli.option;

import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.GetMetricStatsRequest;
import org.tallyring.proto.v1.GetMetricStatsResponse;
import org.tallyring.proto.v1.MetricStats;

/**
 * The size of a namespace or a metric, for the prompt of a {@link Confirmation}.
 *
 * @param complete whether every range has reported
 */
public record StoredCounts(String subject, long increments, boolean complete) {

  /**
   * Reads the statistics of a namespace.
   *
   * @param metric null for all its metrics
   */
  public static StoredCounts read(AdminCommand command, String namespace, @Nullable String metric) {
    GetMetricStatsRequest request =
        GetMetricStatsRequest.newBuilder().setNamespace(namespace).build();
    GetMetricStatsResponse stats = command.callAdmin(stub -> stub.getMetricStats(request));
    return new StoredCounts(
        (metric == null ? "Namespace " : "Metric " + metric + " of ") + namespace,
        stats.getMetricsList().stream()
            .filter(each -> metric == null || each.getMetric().getName().equals(metric))
            .mapToLong(MetricStats::getHits)
            .sum(),
        stats.getRangesIncluded() == stats.getRangesTotal());
  }

  /** Whether there is certainly nothing to lose. */
  public boolean isEmpty() {
    return complete && increments == 0;
  }

  /** Returns a whole sentence. */
  public String describe() {
    return subject + " has " + (complete ? "" : "at least ") + increments + " increments.";
  }
}
