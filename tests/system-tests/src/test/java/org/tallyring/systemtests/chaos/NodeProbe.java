package org.tallyring.systemtests.chaos;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.awaitility.Awaitility.await;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.StatusRuntimeException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.systemtests.driver.ClusterApi.RestResponse;

/**
 * Measures how long a REST caller of one node goes without an acknowledged batch, or without a
 * complete top K. A batch touches most ranges, and is retried under its request id. Thread-safe.
 */
final class NodeProbe {

  /**
   * The longest times without a success, in milliseconds.
   *
   * @param whileHealthy of writes or rankings, while a load balancer would have used the node
   */
  record Gaps(long write, long ranking, long health, long whileHealthy) {}

  private static final long PAUSE_MILLIS = 250;

  /** A load balancer drops a node whose health check has not succeeded for this long. */
  private static final long HEALTH_MILLIS = 1_500;

  private final ClusterApi node;
  private final String namespace;
  private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(4);
  private final AtomicLong writtenAt = new AtomicLong(now());
  private final AtomicLong rankedAt = new AtomicLong(now());
  private final AtomicLong healthyAt = new AtomicLong(now());
  private final Differences partialResults = new Differences();
  private final Object writing = new Object();

  @GuardedBy("writing")
  private UUID requestId = UUID.randomUUID();

  @GuardedBy("writing")
  private long acknowledged;

  @GuardedBy("this")
  private long droppedAt = now();

  @GuardedBy("this")
  private Gaps longest = new Gaps(0, 0, 0, 0);

  /** Creates the namespace, and sends requests until the process ends. */
  NodeProbe(ClusterApi node, String namespace) {
    this.node = node;
    this.namespace = namespace;
    node.createNamespace(
        NamespaceDefinition.newBuilder()
            .setName(namespace)
            .addMetrics(MetricDefinition.newBuilder().setName(RestBatches.METRIC)));
    repeat(this::write, writtenAt);
    repeat(this::rank, rankedAt);
    repeat(() -> node.get("/healthz").status() == 200, healthyAt);
    var _ = threads.scheduleAtFixedRate(this::sample, 0, 100, MILLISECONDS);
  }

  private static long now() {
    return System.nanoTime() / 1_000_000;
  }

  private void repeat(BooleanSupplier request, AtomicLong succeededAt) {
    Runnable attempt =
        () -> {
          try {
            if (request.getAsBoolean()) {
              succeededAt.set(now());
            }
          } catch (UncheckedIOException unreachable) {
            // The gap grows.
          }
        };
    var _ = threads.scheduleWithFixedDelay(attempt, 0, PAUSE_MILLIS, MILLISECONDS);
  }

  private boolean write() {
    synchronized (writing) {
      String path = "/v1/namespaces/" + namespace + "/events";
      if (node.post(path, RestBatches.BODY, requestId).status() != 200) {
        return false;
      }
      acknowledged++;
      requestId = UUID.randomUUID();
      return true;
    }
  }

  /** Relies on the server's default, whereas the Java client demands a complete result. */
  private boolean rank() {
    RestResponse top =
        node.get(
            "/v1/namespaces/%s/metrics/%s/top-k?window=all"
                .formatted(namespace, RestBatches.METRIC));
    if (!top.body().path("ranges_included").equals(top.body().path("ranges_total"))) {
      partialResults.add("a ranking of " + namespace + " lacks ranges: " + top.body());
    }
    return top.status() == 200;
  }

  private synchronized void sample() {
    long now = now();
    if (now - healthyAt.get() > HEALTH_MILLIS) {
      droppedAt = now;
    }
    long servedAt = Math.min(writtenAt.get(), rankedAt.get());
    longest =
        new Gaps(
            Math.max(longest.write(), now - writtenAt.get()),
            Math.max(longest.ranking(), now - rankedAt.get()),
            Math.max(longest.health(), now - healthyAt.get()),
            Math.max(longest.whileHealthy(), now - Math.max(servedAt, droppedAt)));
  }

  /** Returns and resets the longest gaps, including those that have not ended. */
  synchronized Gaps takeGaps() {
    Gaps taken = longest;
    longest = new Gaps(0, 0, 0, 0);
    return taken;
  }

  /** Describes the partial rankings and the wrong counts. The node must be reachable. */
  List<String> differences() {
    return Stream.concat(partialResults.first().stream(), wrongCounts().stream()).toList();
  }

  /** Compares every count with the number of acknowledged batches. */
  private List<String> wrongCounts() {
    synchronized (writing) {
      // This decides a batch that is in doubt.
      await("a batch").pollInSameThread().until(this::write);
      long expected = acknowledged;
      // After a cut link, the first call may find that the node has reset the connection.
      Map<String, Long> counts =
          await("the counts")
              .pollInSameThread()
              .ignoreException(StatusRuntimeException.class)
              .until(
                  () -> node.counts(namespace, RestBatches.METRIC, RestBatches.KEYS), any -> true);
      return RestBatches.KEYS.stream()
          .filter(key -> counts.getOrDefault(key, 0L) != expected)
          .map(key ->
              "%s, %s: %s (expected: %d)".formatted(namespace, key, counts.get(key), expected))
          .toList();
    }
  }
}
