package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.client.TallyringClient;
import org.tallyring.proto.v1.ShardMember;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.systemtests.chaos.ClusterCounts;
import org.tallyring.systemtests.chaos.EarlierClients;
import org.tallyring.systemtests.chaos.Oracle;
import org.tallyring.systemtests.chaos.ReadsAfterWrites;
import org.tallyring.systemtests.chaos.Replays;
import org.tallyring.systemtests.chaos.SentJournal;
import org.tallyring.systemtests.chaos.SingleCalls;
import org.tallyring.systemtests.chaos.Verdict;
import org.tallyring.systemtests.cluster.ProcessCluster;
import org.tallyring.systemtests.driver.Figures;
import org.tallyring.systemtests.process.PreviousRelease;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;

/**
 * Performs a rolling upgrade from the previous release under load from that release's clients, and
 * a rollback. In the soak tier, the rollback is rolling and under that load too.
 */
@Tag(Tier.CLUSTERS)
final class UpgradeIT {

  private static final String NAMESPACE = "shop";
  private static final String BOARD = "board";

  @RegisterExtension static final Processes processes = new Processes();

  // In the soak tier, each of the six restarts under load takes about a minute on two cores.
  @Timeout(value = 25, unit = TimeUnit.MINUTES)
  @Test
  void everyIncrementCountsOnceThroughAnUpgradeARollbackAndTheFormatSwitch() throws IOException {
    Path jar = PreviousRelease.jar(processes);
    try (ProcessCluster cluster = ProcessCluster.startEarlierNodes(processes, jar);
        SingleCalls single = new SingleCalls(cluster.aggregators(), Seed.get())) {
      Path sent = processes.directory().resolve("sent.tsv");
      int rate = Integer.getInteger("chaos.rate", Tier.isSoak() ? 1_000 : 200);
      EarlierClients clients =
          EarlierClients.start(processes, jar, cluster, NAMESPACE, sent, Seed.get(), rate);
      awaitVersion(cluster, PreviousRelease.VERSION);
      ReadsAfterWrites reads = new ReadsAfterWrites("points", Seed.get());
      try (TallyringClient client = client(cluster, cluster.address(), BOARD)) {
        client.namespaces().create(BOARD, List.of("points"));
      }

      cluster.upgrade("node-1");
      checkHalfUpgradedReads(cluster, reads);
      assertThat(cluster.tally().succeed("upgrade hold").stdout()).contains("you can roll back");
      assertThat(cluster.tally().run("upgrade", "finalize").stderr())
          .contains("Upgrade every shard");
      for (String name : List.of("node-2", "node-3")) {
        cluster.upgrade(name);
        clients.printGap(name);
      }
      awaitVersion(cluster, System.getProperty("tally.version"));
      if (Tier.isSoak()) {
        for (String name : List.of("node-3", "node-2", "node-1")) {
          cluster.rollBack(name, jar);
          clients.printGap("rollback of " + name);
        }
        awaitVersion(cluster, PreviousRelease.VERSION);
      }
      assertThat(clients.end()).as("exit code of the clients").isZero();

      // The previous release could not open a range that has the new format.
      cluster.replace(cluster.names(), jar);
      awaitVersion(cluster, PreviousRelease.VERSION);
      assertCountedExactlyOnce(cluster, sent);

      cluster.holdFormat(true);
      cluster.replace(cluster.names(), null);
      awaitStatus(cluster, "the storage format is held at " + PreviousRelease.STORAGE_FORMAT);
      String catalog =
          "{\"name\":\"catalog\",\"metrics\":[\"sold\"],\"attributes\":[\"category\"]}";
      assertThat(cluster.api().post("/v1/namespaces", catalog).body().path("reason").asText())
          .isEqualTo("UPGRADE_REQUIRED");
      assertThat(cluster.tally().run("upgrade", "finalize").exitCode()).isZero();
      awaitStatus(cluster, "format " + StorageFormat.LATEST);
      // These writes switch the ranges, whose journals then have both formats.
      String events =
          IntStream.range(0, 1_000)
              .mapToObj("{\"metric\":\"clicks\",\"key\":\"%d\"}"::formatted)
              .toList()
              .toString();
      assertThat(cluster.api().post("/v1/namespaces/default/events", events).status())
          .isEqualTo(200);
      cluster.replace(Tier.isSoak() ? cluster.names() : List.of("node-2"), null);
      assertCountedExactlyOnce(cluster, sent);
      single.finish();
    }
  }

  /** Reads through the only upgraded node, and through one of the previous release. */
  private static void checkHalfUpgradedReads(ProcessCluster cluster, ReadsAfterWrites reads) {
    List<String> nodes = cluster.aggregatorAddresses();
    try (TallyringClient upgraded = client(cluster, nodes.get(0), BOARD);
        TallyringClient earlier = client(cluster, nodes.get(1), BOARD)) {
      reads.check(upgraded);
      reads.check(earlier);
    }
  }

  private static TallyringClient client(ProcessCluster cluster, String server, String namespace) {
    return cluster
        .security()
        .client()
        .servers(server)
        .namespace(namespace)
        .deadline(Duration.ofMinutes(1))
        .build();
  }

  private static void awaitStatus(ProcessCluster cluster, String text) {
    await().until(() -> cluster.tally().run("status").stdout(), status -> status.contains(text));
  }

  private static void assertCountedExactlyOnce(ProcessCluster cluster, Path sent) {
    try (SentJournal journal = new SentJournal(sent);
        TallyringClient client = client(cluster, cluster.address(), NAMESPACE)) {
      Verdict verdict =
          Oracle.compare(journal, new ClusterCounts(client, cluster.api(), NAMESPACE));
      Figures.print(
          "compared %d increments: in doubt %d, refused %d, lost %d, doubled %d",
          verdict.increments(),
          verdict.inDoubt(),
          verdict.rejected(),
          verdict.lost(),
          verdict.doubled());
      assertThat(verdict.increments()).isPositive();
      assertThat(verdict.rejected()).isZero();
      assertThat(verdict.differences()).isEmpty();
      assertThat(Replays.differences(cluster.api())).isEmpty();
    }
  }

  private static void awaitVersion(ProcessCluster cluster, String version) {
    await()
        .untilAsserted(() ->
            assertThat(cluster.api().topology().getShardsList())
                .extracting(ShardMember::getVersion)
                .containsExactly(version, version, version));
  }
}
