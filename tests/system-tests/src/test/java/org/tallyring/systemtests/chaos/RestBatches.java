package org.tallyring.systemtests.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Maps;
import io.grpc.StatusRuntimeException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.systemtests.driver.ClusterApi;

/**
 * Posts the same 100 keys again and again, and retries each request with its id at random nodes.
 * After each acknowledgement, every count must equal the number of acknowledged requests.
 */
public final class RestBatches implements AutoCloseable {

  private static final String NAMESPACE = "batches";
  static final String METRIC = "clicks";
  static final List<String> KEYS = IntStream.range(0, 100).mapToObj(key -> "sku-" + key).toList();
  static final String BODY =
      KEYS.stream()
          .map(key -> "{\"metric\":\"%s\",\"key\":\"%s\"}".formatted(METRIC, key))
          .collect(Collectors.joining(",", "[", "]"));
  private static final long PAUSE_MILLIS = 200;

  private final List<ClusterApi> nodes;
  private final Random random;
  private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
  private final ScheduledFuture<?> running;
  private final List<String> differences = new ArrayList<>();
  private UUID requestId = UUID.randomUUID();
  private long acknowledged;

  public RestBatches(List<ClusterApi> nodes, long seed) {
    this.nodes = nodes;
    random = new Random(seed);
    nodes
        .get(0)
        .createNamespace(
            NamespaceDefinition.newBuilder()
                .setName(NAMESPACE)
                .addMetrics(MetricDefinition.newBuilder().setName(METRIC)));
    running = thread.scheduleWithFixedDelay(this::attempt, 0, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
  }

  /** Returns whether the request was acknowledged, and the counts were compared. */
  private synchronized boolean attempt() {
    ClusterApi node = nodes.get(random.nextInt(nodes.size()));
    try {
      if (node.post("/v1/namespaces/" + NAMESPACE + "/events", BODY, requestId).status() != 200) {
        return false;
      }
      acknowledged++;
      requestId = UUID.randomUUID();
      Map<String, Long> counts = node.counts(NAMESPACE, METRIC, KEYS);
      Map<String, Long> wrong =
          Maps.filterValues(
              Maps.toMap(KEYS, key -> counts.getOrDefault(key, 0L)),
              count -> count != acknowledged);
      if (!wrong.isEmpty()) {
        differences.add("after " + acknowledged + " requests: " + wrong);
      }
      return true;
    } catch (UncheckedIOException | StatusRuntimeException unavailable) {
      return false;
    }
  }

  /** Ends the series and compares the counts. The cluster must be healthy. */
  public synchronized void finish() {
    assertThat(running.cancel(false)).as("the requests were still running").isTrue();
    await("the last batch").pollInSameThread().until(this::attempt);
    assertThat(differences).isEmpty();
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
