package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.tallyring.systemtests.cluster.GeneratedCluster.TIMEOUT;

import com.google.common.io.MoreFiles;
import com.google.common.util.concurrent.MoreExecutors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.client.TallyringClient;
import org.tallyring.systemtests.cluster.GeneratedCluster;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** Kills two of five nodes at once under writes, whenever the status says that this is survived. */
@Tag(Tier.SOAK)
final class FiveNodesIT {

  @RegisterExtension static final Processes processes = new Processes();

  private static final String NODES = "--nodes=127.0.0.1,127.0.0.2,127.0.0.3,127.0.0.4,127.0.0.5";
  private static final int KEYS = 50;

  /** This node is never killed. */
  private static final int OBSERVER = 5;

  private final AtomicLong sent = new AtomicLong();

  @SuppressWarnings("NullAway.Init")
  private GeneratedCluster cluster;

  @AfterEach
  void stopAll() {
    IntStream.rangeClosed(1, 5).forEach(node -> cluster.node(node).kill9());
  }

  @Test
  void aNewClusterSurvivesAZoneWithItsDisksAndThenAnother() throws IOException {
    start("new", NODES, "--zones=a,a,b,b,c", "--replicas=5");
    awaitStatus("survives:    any 2 nodes", "survives the loss of a or b or c\n", "replicas:    5");

    killUnderWrites(1, 2);
    awaitStatus("8 of 8 writable", "survives:    no failure", "zones:       needs b, c\n");

    for (int node : new int[] {1, 2}) {
      MoreFiles.deleteRecursively(cluster.host(node));
      cluster.tally(OBSERVER).succeed("node remove", file(node).toString());
    }
    // Two empty voters cannot outvote the three that run.
    cluster.startNodes(1, 2);
    awaitStatus("survives:    any 2 nodes", "replicas:    5");
    killUnderWrites(3, 4);
  }

  @Test
  void aRunningClusterGetsFiveReplicasAndFiveVoters() throws IOException {
    start("raised", NODES, "--zookeepers=3");
    awaitStatus("survives:    any 1 node", "8 of 8 writable");
    killUnderWrites();
    cluster.tally(OBSERVER).succeed("snapshot create before --namespace default");

    cluster.tally(OBSERVER).succeed("cluster set --replicas 5");
    cluster.tally(OBSERVER).succeed("bookies --wait 3m");
    awaitStatus(
        "replicas:    5", "any 1 node (limit: node-1, node-2: ZooKeeper needs their votes)");
    assertThat(cluster.tally(OBSERVER).run("cluster", "set", "--replicas=3").stderr())
        .contains("cannot be lowered");

    addVoters();
    awaitStatus("survives:    any 2 nodes", "5 of 5 servers", "replicas:    5");
    try (ClusterApi api = new ClusterApi(cluster.address(1), cluster.security().credentials())) {
      assertThat(api.get("/v1/status").body().at("/survives/nodes").asInt()).isEqualTo(2);
    }
    killUnderWrites(1, 3);
  }

  private void start(String name, String... options) throws IOException {
    cluster = new GeneratedCluster(processes, name, options);
    // A restarted node is ready only once it has a range.
    for (int node = 1; node <= 5; node++) {
      Files.writeString(
          file(node), Files.readString(file(node)).replace("ranges = 4", "ranges = 8"));
    }
    cluster.startNodes(1, 2, 3, 4, 5);
  }

  /** Follows "Add voters" in the cluster guide. */
  private void addVoters() throws IOException {
    String connect = line(Files.readString(file(1)), "zookeeper.connect");
    String servers = line(Files.readString(file(1)), "zookeeper.servers");
    for (int added = 4; added <= 5; added++) {
      connect += connect.replaceFirst(".*127.0.0.\\d", ", 127.0.0." + added);
      servers += servers.replaceFirst(".*@127.0.0.\\d", ", " + added + "@127.0.0." + added);
    }
    for (int node = 1; node <= 5; node++) {
      String others =
          Files.readString(file(node)).replaceAll("(?m)^zookeeper.(connect|servers|id) .*\n", "");
      Files.writeString(
          file(node), String.join("\n", others, connect, servers, "zookeeper.id = " + node, ""));
    }
    restart(1, 2, 3);
    restart(4, 5);
  }

  private void restart(int... nodes) throws IOException {
    IntStream.of(nodes).forEach(node -> cluster.node(node).sendSigterm());
    IntStream.of(nodes).forEach(node -> cluster.node(node).awaitExit(TIMEOUT));
    cluster.startNodes(nodes);
  }

  private static String line(String text, String key) {
    return text.lines().filter(line -> line.startsWith(key)).findFirst().orElseThrow();
  }

  private Path file(int node) {
    return cluster.directory().resolve("node-" + node + ".conf");
  }

  private void awaitStatus(String... parts) {
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(
            () -> assertThat(cluster.tally(OBSERVER).run("status").stdout()).contains(parts));
  }

  /** Writes before, during and after the failure, and then compares every count. */
  private void killUnderWrites(int... nodes) {
    ScheduledExecutorService ticks = Executors.newSingleThreadScheduledExecutor();
    try (TallyringClient client =
        cluster.security().client().servers(cluster.address(OBSERVER)).deadline(TIMEOUT).build()) {
      Runnable write = () -> client.record("clicks", "sku-" + sent.getAndIncrement() % KEYS);
      var _ = ticks.scheduleWithFixedDelay(write, 0, 20, TimeUnit.MILLISECONDS);
      writeEveryKey(client, write);
      // Frozen first, so that neither takes over the ranges of the other.
      IntStream.of(nodes).forEach(node -> cluster.node(node).pause());
      IntStream.of(nodes).forEach(node -> cluster.node(node).kill9());
      writeEveryKey(client, write);
      assertThat(MoreExecutors.shutdownAndAwaitTermination(ticks, TIMEOUT)).isTrue();
      client.flush();

      await()
          .atMost(TIMEOUT)
          .pollInterval(Duration.ofSeconds(1))
          .untilAsserted(() ->
              assertThat(cluster.tally(OBSERVER).run("verify").stdout()).contains(" 0 mismatches"));
      for (int key = 0; key < KEYS; key++) {
        assertThat(client.count("clicks", "sku-" + key))
            .isEqualTo((sent.get() + KEYS - 1 - key) / KEYS);
      }
    } finally {
      ticks.shutdownNow();
    }
  }

  private static void writeEveryKey(TallyringClient client, Runnable write) {
    IntStream.range(0, 2 * KEYS).forEach(i -> write.run());
    client.flush();
  }
}
