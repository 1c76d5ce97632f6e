package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.client.TallyringClient;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.proto.v1.BackUpRangeRequest;
import org.tallyring.proto.v1.ListNamespacesRequest;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.ShardMember;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.systemtests.chaos.ClusterCounts;
import org.tallyring.systemtests.chaos.EarlierClients;
import org.tallyring.systemtests.chaos.Oracle;
import org.tallyring.systemtests.chaos.Replays;
import org.tallyring.systemtests.chaos.SentJournal;
import org.tallyring.systemtests.chaos.Verdict;
import org.tallyring.systemtests.cluster.ProcessCluster;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.systemtests.driver.Figures;
import org.tallyring.systemtests.process.PreviousRelease;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;

/**
 * Performs a rolling upgrade from an earlier release under load from that release's clients, then
 * kills some processes in turn, and finally all of them.
 */
@Tag(Tier.CLUSTERS)
final class UpgradeIT {

  private static final String NAMESPACE = "shop";

  @Nested
  final class UpgradeOfSeparateProcesses {

    @RegisterExtension static final Processes processes = new Processes();

    @Test
    void everyIncrementCountsOnce() throws IOException {
      Path jar = PreviousRelease.jar(processes);
      try (ProcessCluster cluster = ProcessCluster.startEarlier(processes, jar)) {
        upgrade(
            processes,
            jar,
            cluster,
            List.of("shard-1", "bookie-1", "shard-2", "shard-3").subList(0, Tier.isSoak() ? 4 : 2));
      }
    }
  }

  @Nested
  final class UpgradeOfThreeNodes {

    @RegisterExtension static final Processes processes = new Processes();

    @Test
    void everyIncrementCountsOnce() throws IOException {
      Path jar = PreviousRelease.jar(processes);
      try (ProcessCluster cluster = ProcessCluster.startEarlierNodes(processes, jar)) {
        upgrade(processes, jar, cluster, List.of("node-1"));
      }
    }
  }

  private static void upgrade(
      Processes processes, Path jar, ProcessCluster cluster, List<String> killed)
      throws IOException {
    long seed = Seed.get();
    int rate = Integer.getInteger("chaos.rate", Tier.isSoak() ? 1_000 : 200);
    Path sent = processes.directory().resolve("sent.tsv");
    EarlierClients clients =
        EarlierClients.start(processes, jar, cluster, NAMESPACE, sent, seed, rate);
    awaitVersion(cluster, PreviousRelease.VERSION);
    clients.printGap("before the upgrade");
    for (String name : cluster.names()) {
      if (cluster.role(name).equals(cluster.role("shard-3"))) {
        // The last old shard must still be able to take over every range.
        awaitFormat(cluster, PreviousRelease.STORAGE_FORMAT);
      }
      cluster.upgrade(name);
      clients.printGap(name);
    }
    awaitVersion(cluster, System.getProperty("tally.version"));
    awaitFormat(cluster, StorageFormat.LATEST);
    // The journals now hold entries of both releases. The topology shows a crash with a delay, so
    // these outages overlap.
    for (String name : killed) {
      cluster.role(name).kill9();
      cluster.startAll();
    }
    assertThat(clients.end()).as("exit code of the clients (seed %d)", seed).isZero();
    assertCountedExactlyOnce(cluster, sent);
    cluster.names().stream().map(cluster::role).forEach(TallyProcess::kill9);
    cluster.startAll();
    assertCountedExactlyOnce(cluster, sent);
  }

  private static void awaitFormat(ProcessCluster cluster, int format) {
    for (int range : IntStream.range(0, ProcessCluster.RANGES).toArray()) {
      await("the storage format of range " + range)
          .pollDelay(Duration.ZERO)
          .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
          .untilAsserted(() -> assertThat(formatOf(cluster.api(), range)).isEqualTo(format));
    }
  }

  /** Reads the format from the head of a backup, because no API reports it. */
  private static int formatOf(ClusterApi api, int range) throws IOException {
    NamespaceDefinition namespace =
        api
            .admin()
            .listNamespaces(ListNamespacesRequest.getDefaultInstance())
            .getNamespacesList()
            .stream()
            .filter(each -> each.getName().equals(NAMESPACE))
            .findFirst()
            .orElseThrow();
    List<ByteString> state = new ArrayList<>();
    api.admin()
        .backUpRange(
            BackUpRangeRequest.newBuilder()
                .setRangeId(range)
                .setNamespace(NAMESPACE)
                .setNamespaceUid(namespace.getUid())
                .setRevision(namespace.getRevision())
                .setStorageFormat(StorageFormat.LATEST)
                .build())
        .forEachRemaining(response -> state.add(response.getState()));
    return SnapshotPiece.parseDelimitedFrom(ByteString.copyFrom(state).newInput())
        .getHead()
        .getFormat();
  }

  private static void assertCountedExactlyOnce(ProcessCluster cluster, Path sent) {
    try (SentJournal journal = new SentJournal(sent);
        TallyringClient client =
            cluster.security().client().servers(cluster.address()).namespace(NAMESPACE).build()) {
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
