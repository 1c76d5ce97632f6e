package org.tallyring.systemtests.chaos;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.core.ConditionTimeoutException;
import org.tallyring.client.Incident;
import org.tallyring.client.Increment;
import org.tallyring.client.TallyringClient;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SetWebhookRequest;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.proto.v1.Webhook;
import org.tallyring.proto.v1.Window;
import org.tallyring.systemtests.cluster.ProcessCluster;
import org.tallyring.systemtests.driver.AlertReceiver;

/** Continuously pushes new keys over a threshold, and checks that a webhook receives each alert. */
final class AlertCheck implements AutoCloseable {

  private static final String NAMESPACE = "alerts";
  private static final String METRIC = "clicks";
  private static final String OF_TOTAL = "total threshold_exceeded";
  private static final long PERIOD_MILLIS = 200;
  private static final Duration DELIVERY_TIMEOUT = Duration.ofSeconds(45);

  private final AlertReceiver receiver = new AlertReceiver();
  private final TallyringClient client;
  private final Set<String> crossed = ConcurrentHashMap.newKeySet();
  private final ScheduledExecutorService ticks = Executors.newSingleThreadScheduledExecutor();

  AlertCheck(ProcessCluster cluster) {
    cluster
        .api()
        .createNamespace(
            NamespaceDefinition.newBuilder()
                .setName(NAMESPACE)
                .addMetrics(MetricDefinition.newBuilder().setName(METRIC))
                .addRules(
                    ThresholdRule.newBuilder()
                        .setName("first")
                        .setMetric(METRIC)
                        .setWindow(Window.WINDOW_ALL)
                        .setLimit(1))
                .addRules(
                    ThresholdRule.newBuilder()
                        .setName("total")
                        .setMetric(METRIC)
                        .setWindow(Window.WINDOW_ALL)
                        .setTotal(true)
                        .setLimit(1))
                .addRules(
                    ThresholdRule.newBuilder()
                        .setName("stopped")
                        .setMetric(METRIC)
                        .setSpanMillis(60_000)
                        .setTotal(true)
                        .setBelow(1)));
    SetWebhookRequest webhook =
        SetWebhookRequest.newBuilder()
            .setNamespace(NAMESPACE)
            .setWebhook(Webhook.newBuilder().setName("pager").setUrl(receiver.url()))
            .build();
    receiver.expectSecret(cluster.api().retrying(admin -> admin.setWebhook(webhook)).getSecret());
    client = Workload.client(Target.of(cluster), NAMESPACE, Duration.ofMinutes(5));
    AtomicLong next = new AtomicLong();
    var _ =
        ticks.scheduleAtFixedRate(
            () -> cross("key-" + next.incrementAndGet()),
            PERIOD_MILLIS,
            PERIOD_MILLIS,
            TimeUnit.MILLISECONDS);
  }

  private void cross(String key) {
    var _ = client.recordAsync(Increment.of(METRIC, key)).thenRun(() -> crossed.add(key));
  }

  /** The number of acknowledged crossings. */
  int crossings() {
    return crossed.size();
  }

  /** Waits for the alerts of all crossings so far, and describes missing or invalid ones. */
  List<String> differences() {
    client.flush();
    Set<String> missing = new HashSet<>(crossed);
    missing.add(OF_TOTAL);
    List<String> differences = new ArrayList<>();
    try {
      await()
          .pollInSameThread()
          .atMost(DELIVERY_TIMEOUT)
          .until(() -> {
            missing.removeAll(Set.copyOf(receiver.keys().values()));
            return missing.isEmpty();
          });
    } catch (ConditionTimeoutException late) {
      differences.add(missing.size() + " of " + crossings() + " alerts did not arrive");
    }
    List<String> ofTotals =
        receiver.keys().values().stream().filter(key -> !key.startsWith("key-")).toList();
    if (!ofTotals.equals(List.of(OF_TOTAL))) {
      differences.add("a fault repeated an alert or looked like a drop: " + ofTotals);
    }
    List<String> open =
        client.namespaces().incidents(NAMESPACE).stream().map(Incident::rule).toList();
    if (!open.equals(List.of("total"))) {
      differences.add("the open incidents are those of " + open);
    }
    differences.addAll(receiver.violations());
    return differences;
  }

  @Override
  public void close() {
    ticks.shutdownNow();
    // After a failed run, its increments may never be acknowledged.
    var _ = CompletableFuture.runAsync(client::close);
    receiver.close();
  }
}
