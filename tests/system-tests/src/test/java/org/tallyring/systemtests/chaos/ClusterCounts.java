package org.tallyring.systemtests.chaos;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import org.tallyring.client.Counts;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TallyringException;
import org.tallyring.client.TopK;
import org.tallyring.systemtests.driver.ClusterApi;

/** Reads counts from a running cluster, and accepts only complete, exact responses. */
public final class ClusterCounts implements CountSource {

  private final TallyringClient client;
  private final ClusterApi api;
  private final String namespace;
  private final Set<String> fresh = new HashSet<>();

  /**
   * The namespace must no longer be written to.
   *
   * @param client configured with the aggregator and the namespace
   * @param api the aggregator
   */
  public ClusterCounts(TallyringClient client, ClusterApi api, String namespace) {
    this.client = client;
    this.api = api;
    this.namespace = namespace;
  }

  @Override
  public Map<String, Long> counts(String metric, List<String> keys, Slice slice) {
    Counts counts = awaitResult(() -> client.count(metric, keys, slice.selection()));
    if (counts.byKey().size() != keys.size() || !counts.label().exact()) {
      throw new AssertionError(
          "counts: " + counts.byKey().size() + " of " + keys.size() + ", " + counts.label());
    }
    return counts.byKey();
  }

  @Override
  public List<TopK.Item> top(String metric, Slice slice, int k) {
    if (fresh.add(metric)) {
      api.awaitFreshRankings(namespace, metric);
    }
    TopK top = awaitResult(() -> client.topK(metric, slice.selection(), k));
    if (top.label().rangesIncluded() != top.label().rangesTotal() || !top.label().exact()) {
      throw new AssertionError("top: " + top.label());
    }
    return top.items();
  }

  /** Retries until a query succeeds. A range can be missing for longer than the client waits. */
  private static <T> T awaitResult(Callable<T> query) {
    return await("a result")
        .pollInterval(Duration.ofMillis(100))
        .ignoreException(TallyringException.class)
        .until(query, response -> true);
  }
}
