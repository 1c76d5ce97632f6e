package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryForever;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.Scrape;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** Makes the count of replicas fail, through a ledger whose metadata is unreadable. */
@Tag(Tier.CLUSTERS)
final class ReplicaCountIT {

  private static final String LEDGER = "/ledgers/00/0000/L9999";

  @RegisterExtension static final Processes processes = new Processes();

  @Test
  void aFailedCountDoesNotLookHealthy() throws Exception {
    try (Standalone cluster = Standalone.start(processes);
        CuratorFramework zooKeeper =
            CuratorFrameworkFactory.newClient(
                "127.0.0.1:" + (cluster.port() + 20), new RetryForever(100))) {
      zooKeeper.start();
      zooKeeper.create().forPath(LEDGER, new byte[] {1});
      // A new controller counts at once.
      cluster.process().kill9();
      cluster.restart();
      await().untilAsserted(() -> assertReported(cluster, true));

      zooKeeper.delete().forPath(LEDGER);
      await().untilAsserted(() -> assertReported(cluster, false));
    }
  }

  private static void assertReported(Standalone cluster, boolean failed) {
    JsonNode health = cluster.api().get("/healthz").body();
    assertThat(health.path("status").asText()).isEqualTo(failed ? "degraded" : "serving");
    assertThat(health.has("replica_count_failed")).isEqualTo(failed);
    assertThat(cluster.api().get("/v1/cluster").body().path("replica_count_failed").asBoolean())
        .isEqualTo(failed);
    assertThat(Scrape.of(cluster.address()).samples())
        .filteredOn(sample -> sample.matches("tallyring_(under_replicated|replication_pending).*"))
        .hasSize(6)
        .allMatch(sample -> sample.endsWith(failed ? " NaN" : " 0.0"));
  }
}
