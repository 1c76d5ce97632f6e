package org.tallyring.systemtests.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Maps;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.tallyring.client.Attributes;
import org.tallyring.client.AttributesResult;
import org.tallyring.client.Query;
import org.tallyring.client.QueryResult;
import org.tallyring.client.TallyringClient;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.systemtests.cluster.ProcessCluster;

/**
 * Sells products and moves them between categories. After each acknowledged move, a late update
 * with an older version must lose, which shows that the version has survived too.
 */
public final class MovingProducts implements AutoCloseable {
  private static final String NAMESPACE = "catalog";
  private static final int PRODUCTS = 200;
  private static final int CATEGORIES = 7;
  private static final long PAUSE_MILLIS = 500;

  /** Longer than any fault. */
  private static final Duration DEADLINE = Duration.ofMinutes(5);

  private final TallyringClient client;
  private final Random random;
  private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
  private final ScheduledFuture<?> running;
  private volatile boolean suspended;

  // Confined to the thread.
  private final Map<String, String> categories = new HashMap<>();
  private final Map<String, Long> sold = new HashMap<>();
  private long version = 1;

  public MovingProducts(ProcessCluster cluster, long seed) {
    random = new Random(seed);
    NamespaceDefinition.Builder namespace =
        NamespaceDefinition.newBuilder().setName(NAMESPACE).addAttributes("category");
    namespace.addMetricsBuilder().setName("sold");
    cluster.api().createNamespace(namespace);
    client = Workload.client(Target.of(cluster), NAMESPACE, DEADLINE);
    running = thread.scheduleWithFixedDelay(this::move, 0, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
  }

  /** Completes the writes in flight, and sends none during an action that would make them fail. */
  public void suspendDuring(Runnable action) {
    suspended = true;
    CompletableFuture.runAsync(client::flush, thread).join();
    action.run();
    suspended = false;
  }

  private void move() {
    if (suspended) {
      return;
    }
    String key = "product-" + random.nextInt(PRODUCTS);
    String category = "shop/" + random.nextInt(CATEGORIES);
    client.record("sold", key);
    sold.merge(key, 1L, Long::sum);
    assertThat(
            client.setAttributes(Attributes.of(key).set("category", category).version(++version)))
        .isEqualTo(new AttributesResult(1, 0));
    categories.put(key, category);
    String earlier = List.copyOf(categories.keySet()).get(random.nextInt(categories.size()));
    assertThat(client.setAttributes(Attributes.of(earlier).set("category", "late").version(1)))
        .as("a late update of %s", earlier)
        .isEqualTo(new AttributesResult(0, 1));
  }

  /** Ends the writes, and compares the ranking of each category. The cluster must be healthy. */
  public void finish() {
    if (!running.cancel(false)) {
      throw new AssertionError("the moves have failed", running.exceptionNow());
    }
    CompletableFuture.runAsync(client::flush, thread).join();
    for (String category : Set.copyOf(categories.values())) {
      Query ranking = Query.of("sold").whereIn("category", category).rankKeys().k(PRODUCTS);
      await()
          .untilAsserted(() ->
              assertThat(
                      client.query(ranking).rows().stream()
                          .collect(Collectors.toMap(QueryResult.Row::key, QueryResult.Row::count)))
                  .isEqualTo(Maps.filterKeys(sold, key -> category.equals(categories.get(key)))));
    }
  }

  @Override
  public void close() {
    thread.shutdownNow();
    // After an aborted run, some writes never complete.
    var _ = CompletableFuture.runAsync(client::close);
  }
}
