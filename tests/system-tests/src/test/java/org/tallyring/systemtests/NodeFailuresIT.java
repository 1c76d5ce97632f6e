package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.systemtests.cluster.MachineDisk;
import org.tallyring.systemtests.cluster.ProcessCluster;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Tier;

/** Kills the nodes of one cluster: during an export, with a stale disk, and under alert rules. */
@Tag(Tier.CLUSTERS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class NodeFailuresIT {

  private static final List<String> KEYS =
      IntStream.range(0, 40).mapToObj(i -> "key-" + i).toList();

  @RegisterExtension static final Processes processes = new Processes();

  @AutoClose private static ProcessCluster cluster;

  /** The acknowledged count of each key. */
  private static long count;

  @BeforeAll
  static void start() {
    cluster = ProcessCluster.startNodes(processes, Map.of(), 8);
  }

  @BeforeEach
  void restartKilledNodes() {
    cluster.startAll();
    cluster.awaitRepairs();
  }

  /** First, because it archives the whole default namespace. */
  @Test
  @Order(1)
  void aPlainReaderOfAnArchiveSeesEachIncrementOnce() throws IOException, SQLException {
    EventArchiveScenario.run(processes, cluster);
  }

  /**
   * Last, because it leaves a node dead. {@link ChaosIT} also requires that no fault fires a rule
   * for drops.
   */
  @Test
  @Tag(Tier.SOAK)
  @Order(Integer.MAX_VALUE)
  void aStopOfTheTrafficFiresOnceAndADeadNodeDoesNot() {
    DropAlertScenario.run(cluster);
  }

  /** Each costs two restarts of the cluster. {@code StaleReplicaIT} needs no process. */
  @ParameterizedTest
  @ValueSource(strings = {"bookie-1", "bookie-2", "bookie-3"})
  @Tag(Tier.SOAK)
  void aRecentCopyAndOneFromBeforeTheLastRestartLoseNothing(String bookie) {
    MachineDisk disk = new MachineDisk(cluster, bookie);
    write();
    Path old = disk.copy();
    Path recent = disk.copy();

    for (Path copy : List.of(recent, old)) {
      write();
      killAll();
      disk.rollBack(copy);
      startAndCompare();
    }

    assertThat(cluster.role(bookie).stderr()).contains("disk of bookie " + bookie + " is stale");
  }

  /** {@code EnsembleZooKeeperTest} checks this election without processes. */
  @Test
  @Tag(Tier.SOAK)
  void aStaleAndALaggingVoterWaitForTheThird() {
    MachineDisk disk = new MachineDisk(cluster, "bookie-3");
    Path copy = disk.copy();
    cluster.role("node-2").kill9();
    write();
    killAll();
    disk.rollBack(copy);

    cluster.restart("node-2");
    cluster.restart("node-3");
    await().until(() -> cluster.role("node-3").stderr().contains("Waiting for a ZooKeeper quorum"));

    startAndCompare();
  }

  /** The two share a kill, because each restart of a node is slow. */
  @Test
  void plainStubsCountOnceInAFailoverAndAVoterWithoutItsVolumeDoesNotElectALaggingOne()
      throws Exception {
    StubFailoverScenario.run(cluster);
    // With such files, it would not be empty at its next start without the volume.
    assertThat(new MachineDisk(cluster, "bookie-3").failUnmounted()).isEmpty();
    write();
    killAll();
    new MachineDisk(cluster, "bookie-2").startUnmountedWith("node-3");
    startAndCompare();
  }

  private static void write() {
    for (int i = 0; i < 10; i++) {
      count++;
      String events =
          KEYS.stream()
              .map(key ->
                  "{\"key\":\"%s\",\"metric\":\"clicks\",\"event_id\":\"%s-%d\"}"
                      .formatted(key, key, count))
              .collect(Collectors.joining(",", "[", "]"));
      await()
          .ignoreExceptions()
          .untilAsserted(() ->
              assertThat(cluster.api().post("/v1/namespaces/default/events", events).status())
                  .isEqualTo(200));
    }
  }

  private static void killAll() {
    // Frozen first, so that none takes over the ranges of another.
    List<TallyProcess> nodes =
        cluster.names().stream().map(cluster::role).filter(TallyProcess::isAlive).toList();
    nodes.forEach(TallyProcess::pause);
    nodes.forEach(TallyProcess::kill9);
  }

  private static void startAndCompare() {
    cluster.startAll();
    Map<String, Long> counts =
        await()
            .ignoreExceptions()
            .until(() -> cluster.api().counts("default", "clicks", KEYS), any -> true);
    assertThat(counts).isEqualTo(KEYS.stream().collect(Collectors.toMap(key -> key, key -> count)));
    cluster.awaitRepairs();
  }
}
