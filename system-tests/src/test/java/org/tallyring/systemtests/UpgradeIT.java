package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.client.TallyringClient;
import org.tallyring.proto.v1.ShardMember;
import org.tallyring.systemtests.chaos.ClusterCounts;
import org.tallyring.systemtests.chaos.EarlierClients;
import org.tallyring.systemtests.chaos.Oracle;
import org.tallyring.systemtests.chaos.Replays;
import org.tallyring.systemtests.chaos.SentJournal;
import org.tallyring.systemtests.chaos.Verdict;
import org.tallyring.systemtests.cluster.ProcessCluster;
import org.tallyring.systemtests.driver.Figures;
import org.tallyring.systemtests.process.PreviousRelease;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;

/**
 * Performs a rolling upgrade from an earlier release under load from that release's clients, then
 * kills the shards and a bookie in turn.
 */
@Tag(Tier.CLUSTERS)
final class UpgradeIT {

  private static final String NAMESPACE = "shop";

  @RegisterExtension static final Processes processes = new Processes();

  @Test
  void everyIncrementCountsOnceDuringARollingUpgrade() throws IOException {
    long seed = Seed.get();
    int rate = Integer.getInteger("chaos.rate", 1_000);
    Path jar = PreviousRelease.jar(processes);
    Path sent = processes.directory().resolve("sent.tsv");
    try (ProcessCluster cluster = ProcessCluster.startEarlier(processes, jar)) {
      EarlierClients clients =
          EarlierClients.start(processes, jar, cluster, NAMESPACE, sent, seed, rate);
      awaitVersion(cluster, PreviousRelease.VERSION);
      clients.printGap("before the upgrade");
      for (String name : cluster.names()) {
        cluster.upgrade(name);
        clients.printGap(name);
      }
      awaitVersion(cluster, System.getProperty("tally.version"));
      // The journals now hold entries of both releases. The topology shows a crash with a delay, so
      // these outages overlap.
      for (String name : List.of("shard-1", "bookie-1", "shard-2", "shard-3")) {
        cluster.role(name).kill9();
        cluster.startAll();
      }
      assertThat(clients.end()).as("exit code of the clients (seed %d)", seed).isZero();
      assertCountedExactlyOnce(cluster, sent);
      cluster.names().stream().map(cluster::role).forEach(TallyProcess::kill9);
      cluster.startAll();
      assertCountedExactlyOnce(cluster, sent);
    }
  }

  private static void assertCountedExactlyOnce(ProcessCluster cluster, Path sent) {
    try (SentJournal journal = new SentJournal(sent);
        TallyringClient client =
            TallyringClient.builder().servers(cluster.address()).namespace(NAMESPACE).build()) {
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
        .untilAsserted(
            () ->
                assertThat(cluster.api().topology().getShardsList())
                    .extracting(ShardMember::getVersion)
                    .containsExactly(version, version, version));
  }
}
