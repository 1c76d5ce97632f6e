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
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;

/**
 * Performs a rolling upgrade from the previous release under load from that release's clients, and
 * a rollback.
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
        Path sent = processes.directory().resolve("sent.tsv");
        EarlierClients clients = upgradeUnderLoad(processes, jar, cluster, sent);
        awaitFormat(cluster, StorageFormat.LATEST);
        // The journals now hold entries of both releases. The topology shows a crash with a delay,
        // so these outages overlap.
        for (String name :
            List.of("shard-1", "bookie-1", "shard-2", "shard-3")
                .subList(0, Tier.isSoak() ? 4 : 2)) {
          cluster.replace(List.of(name), null);
        }
        assertThat(clients.end()).as("exit code of the clients").isZero();
        assertCountedExactlyOnce(cluster, sent);

        cluster.replace(cluster.names(), null);
        assertCountedExactlyOnce(cluster, sent);
      }
    }
  }

  @Nested
  final class UpgradeOfThreeNodes {

    @RegisterExtension static final Processes processes = new Processes();

    @Test
    void aHeldFormatAllowsARollback() throws IOException {
      Path jar = PreviousRelease.jar(processes);
      try (ProcessCluster cluster = ProcessCluster.startEarlierNodes(processes, jar)) {
        Path sent = processes.directory().resolve("sent.tsv");
        cluster.holdFormat(true);
        EarlierClients clients = upgradeUnderLoad(processes, jar, cluster, sent);
        awaitFormat(cluster, PreviousRelease.STORAGE_FORMAT);
        await()
            .until(
                () -> cluster.tally().run("status").stdout(),
                status -> status.contains("the storage format is held at 5"));
        assertThat(cluster.tally().run("metric", "create", "new", "--sampled").stderr())
            .contains("storage.max-format");
        assertThat(clients.end()).as("exit code of the clients").isZero();

        cluster.replace(cluster.names(), jar);
        awaitVersion(cluster, PreviousRelease.VERSION);
        assertCountedExactlyOnce(cluster, sent);

        cluster.holdFormat(false);
        cluster.replace(cluster.names(), null);
        assertThat(cluster.tally().run("metric", "create", "new", "--sampled").exitCode()).isZero();
        assertCountedExactlyOnce(cluster, sent);
      }
    }
  }

  private static EarlierClients upgradeUnderLoad(
      Processes processes, Path jar, ProcessCluster cluster, Path sent) throws IOException {
    long seed = Seed.get();
    int rate = Integer.getInteger("chaos.rate", Tier.isSoak() ? 1_000 : 200);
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
    return clients;
  }

  private static void awaitFormat(ProcessCluster cluster, int format) {
    for (int range : IntStream.range(0, ProcessCluster.RANGES).toArray()) {
      await("the storage format of range " + range)
          .pollDelay(Duration.ZERO)
          .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
          .untilAsserted(() -> assertThat(formatOf(cluster.api(), range)).isEqualTo(format));
    }
  }

  /** Reads the format from the head of a backup, which shows what a range really stores. */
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
