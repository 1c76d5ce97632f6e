package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryForever;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.Scrape;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** Gives a standalone several kinds of state, kills it once, and checks each after the restart. */
@Tag(Tier.EXTENDED)
final class CrashRecoveryIT {

  private static final String UNREADABLE_LEDGER = "/ledgers/00/0000/L9999";
  private static final int KEYS = 500;

  @RegisterExtension static final Processes processes = new Processes();

  @AutoClose private static Standalone cluster;
  @AutoClose private static CuratorFramework zooKeeper;
  private static StrategyScenario strategies;
  private static ThresholdScenario threshold;

  @BeforeAll
  static void crash() throws Exception {
    cluster = Standalone.start(processes);
    importAndVerify(1, KEYS);
    strategies = new StrategyScenario(cluster);
    zooKeeper =
        CuratorFrameworkFactory.newClient(
            "127.0.0.1:" + (cluster.port() + 20), new RetryForever(100));
    zooKeeper.start();
    zooKeeper.create().forPath(UNREADABLE_LEDGER, new byte[] {1});
    threshold = new ThresholdScenario(cluster);

    cluster.process().kill9();
    cluster.restart();
  }

  @Test
  void aThresholdFiresOnceAndItsWatchersResume() {
    threshold.assertRecovered();
  }

  @Test
  void ranksOfEveryStrategyMatchTheSortedCounts() {
    strategies.assertRecovered();
  }

  @Test
  void theStateMatchesTheJournalsAndCanBeRebuiltFromThem() throws IOException {
    // The threshold has one key.
    importAndVerify(2, KEYS + strategies.keyCount() + 1);

    String log =
        cluster.tally().succeed("log --all --namespace audited --counted --output json").stdout();
    Path rows = Files.writeString(processes.directory().resolve("audited.jsonl"), log);
    String options =
        "--format jsonl --key key --metric-column metric --time event_time --time-format iso"
            + " --delta delta --user user";
    assertThat(cluster.tally().replay(rows, "again", options.split(" ")).lastLine())
        .isEqualTo("recorded 2000, duplicate 0, rejected 0");
    assertThat(top("again")).hasSize(KEYS).isEqualTo(top("audited"));
  }

  /**
   * Verification reads the journal through a separate code path, so it detects an entry that
   * recovery lost, duplicated or skipped.
   */
  private static void importAndVerify(int round, int allKeys) throws IOException {
    List<String> lines = new ArrayList<>(List.of("key,time,delta"));
    IntStream.range(0, 2 * KEYS)
        .forEach(i -> lines.add("key-" + i % KEYS + "," + (1_341_386_100 + i) + "," + (i % 3 + 1)));
    Path rows = Files.write(processes.directory().resolve("rows-" + round + ".csv"), lines);
    String options = "--key key --time time --time-format epoch_s --delta delta --again";
    assertThat(cluster.tally().replay(rows, "audited", options.split(" ")).lastLine())
        .isEqualTo("recorded 1000, duplicate 0, rejected 0");
    assertThat(cluster.tally().succeed("verify").lastLine())
        .isEqualTo("verified 8 ranges, %d keys, 0 mismatches", allKeys);
  }

  private static List<String> top(String namespace) {
    cluster.api().awaitFreshRankings(namespace, "clicks");
    return cluster
        .tally()
        .succeed("top --window all -k 1000 --output tsv --namespace", namespace)
        .lines();
  }

  /** A new controller counts the replicas at once. */
  @Test
  void aFailedCountOfReplicasDoesNotLookHealthy() throws Exception {
    await().untilAsserted(() -> assertReported(true));

    zooKeeper.delete().forPath(UNREADABLE_LEDGER);
    await().untilAsserted(() -> assertReported(false));
  }

  private static void assertReported(boolean failed) {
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
