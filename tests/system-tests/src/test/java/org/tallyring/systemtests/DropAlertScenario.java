package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SetThresholdRequest;
import org.tallyring.proto.v1.SetWebhookRequest;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.proto.v1.Webhook;
import org.tallyring.shardserver.rule.RuleMonitor;
import org.tallyring.systemtests.cluster.ProcessCluster;
import org.tallyring.systemtests.driver.AlertReceiver;
import org.tallyring.systemtests.driver.ClusterApi;

/**
 * Rules for drops on three nodes: a stop of the traffic fires them, and the loss of a node does
 * not.
 */
final class DropAlertScenario {

  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private DropAlertScenario() {}

  static void run(ProcessCluster cluster) {
    // The metrics that get traffic. Each has a rule of its name.
    Set<String> active = ConcurrentHashMap.newKeySet();
    ScheduledExecutorService ticks = Executors.newSingleThreadScheduledExecutor();
    try (AlertReceiver receiver = new AlertReceiver()) {
      active.addAll(List.of("sales", "views", "probe"));
      NamespaceDefinition.Builder shop =
          NamespaceDefinition.newBuilder().setName("shop").setLatenessMillis(1_000);
      active.forEach(metric ->
          shop.addMetricsBuilder().setName(metric).getFixedWindowBuilder().setBucketMillis(1_000));
      cluster.api().createNamespace(shop);
      SetWebhookRequest webhook =
          SetWebhookRequest.newBuilder()
              .setNamespace("shop")
              .setWebhook(Webhook.newBuilder().setName("pager").setUrl(receiver.url()))
              .build();
      receiver.expectSecret(cluster.api().retrying(admin -> admin.setWebhook(webhook)).getSecret());
      int home = RuleMonitor.rangeOf(shop.build(), rule("sales"), 8);
      String victim = cluster.api().topology().getRanges(home).getOwner();
      ClusterApi survivor = cluster.aggregators().get((cluster.shards().indexOf(victim) + 1) % 3);
      // The key of this name is in the victim's range too, so a failover interrupts all traffic.
      Runnable send =
          () ->
              survivor.post(
                  "/v1/namespaces/shop/events",
                  active.stream()
                      .map(metric -> "{\"key\":\"sales\",\"metric\":\"" + metric + "\"}")
                      .collect(Collectors.joining("\n")));
      send.run();
      var _ = ticks.scheduleWithFixedDelay(send, 0, 200, TimeUnit.MILLISECONDS);
      active.forEach(metric ->
          survivor.retrying(admin ->
              admin.setThreshold(
                  SetThresholdRequest.newBuilder()
                      .setNamespace("shop")
                      .setRule(rule(metric))
                      .build())));

      active.remove("sales");
      await()
          .atMost(TIMEOUT)
          .until(() -> receiver.keys().containsValue("sales threshold_exceeded"));
      cluster.role(victim).kill9();
      // Once this rule has fired, the checks are past the failover.
      active.remove("probe");
      await()
          .atMost(TIMEOUT)
          .until(() -> receiver.keys().containsValue("probe threshold_exceeded"));
      active.add("sales");
      await()
          .atMost(TIMEOUT)
          .until(() -> receiver.keys().containsValue("sales threshold_recovered"));

      assertThat(receiver.keys().values())
          .containsExactlyInAnyOrder(
              "sales threshold_exceeded", "probe threshold_exceeded", "sales threshold_recovered");
      assertThat(receiver.violations()).isEmpty();
    } finally {
      ticks.shutdownNow();
    }
  }

  private static ThresholdRule rule(String metric) {
    return ThresholdRule.newBuilder()
        .setName(metric)
        .setMetric(metric)
        .setTotal(true)
        .setSpanMillis(8_000)
        .setBelow(1)
        .build();
  }
}
