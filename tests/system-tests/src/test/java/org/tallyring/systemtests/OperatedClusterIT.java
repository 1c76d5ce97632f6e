package org.tallyring.systemtests;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.tallyring.systemtests.cluster.GeneratedCluster.TIMEOUT;

import com.google.common.collect.Iterators;
import com.google.common.io.MoreFiles;
import com.google.common.util.concurrent.MoreExecutors;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.cli.security.SecurityDirectory;
import org.tallyring.client.TallyringClient;
import org.tallyring.systemtests.chaos.SmallDisk;
import org.tallyring.systemtests.cluster.GeneratedCluster;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Prerequisites;
import org.tallyring.testkit.Tier;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;

/**
 * Operates three nodes as the manual describes. Each test breaks the cluster, finds the cause with
 * {@code tally status}, and applies its remedy.
 */
@Tag(Tier.CLUSTERS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class OperatedClusterIT {

  @RegisterExtension static final Processes processes = new Processes();

  /** The second node is never stopped. */
  private static final int OBSERVER = 2;

  @SuppressWarnings("NullAway.Init")
  private static GeneratedCluster cluster;

  private static Optional<SmallDisk> disk = Optional.empty();

  @BeforeAll
  static void startFromBundles() throws IOException {
    cluster = new GeneratedCluster(processes, "shop", "--nodes=127.0.0.1,127.0.0.2,127.0.0.3");
    disk = SmallDisk.mount();
    if (disk.isPresent()) {
      Files.createSymbolicLink(
          Files.createDirectories(cluster.host(3)).resolve("data"), disk.get().directory());
    }
    cluster.startNodes(1, 2, 3);
  }

  @AfterAll
  static void unmount() {
    disk.ifPresent(SmallDisk::close);
  }

  @BeforeEach
  void isHealthy() {
    cluster.awaitHealthy(OBSERVER);
  }

  private static String run(String command, String... options) {
    return cluster.tally(OBSERVER).run(command, options).assertSuccess().stdout();
  }

  /** Waits until the status fails with a problem, and has further lines. */
  private static void awaitProblem(String cause, String code, String remedy, String... lines) {
    await(code)
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(() -> {
          Tally.Outcome status = cluster.tally(OBSERVER).run("status");
          assertThat(status.stdout()).containsPattern(cause + ".*\\(" + code + "\\)\n.*" + remedy);
          Stream.of(lines).forEach(assertThat(status.stdout())::containsPattern);
          assertThat(status.exitCode()).isEqualTo(1);
        });
  }

  @Test
  @Order(1)
  void anyNodeOfAHealthyClusterCanStopAndHasNoAdminSecret() {
    assertThat(cluster.awaitHealthy(1))
        .containsPattern("(?m)(^node-\\d +up .* days +yes\n){3}")
        .contains("3 of 3 servers", "4 of 4 writable", "replicas:    2", "last backup: never");
    assertThat(cluster.host(1).resolve("security").toFile().list())
        .containsExactlyInAnyOrder(
            "ca.pem", "server.pem", "server.key", "callers", "zookeeper.login");
  }

  @Test
  @Order(2)
  void anExpiringCertificate() throws IOException {
    SecurityDirectory files = cluster.securityFiles();
    // A certificate is valid for 820 days.
    files.renew(List.of(), Instant.now().minus(Duration.ofDays(810)));
    cluster.copyBundle(1);

    awaitProblem(
        "node-1: the TLS certificate expires within 10 days",
        "CERTIFICATE_EXPIRING",
        "tally init certificate");
    await()
        .untilAsserted(() ->
            assertThat(cluster.node(1).stderr()).containsPattern("WARN.*expires within 10 days"));
    try (ClusterApi api = new ClusterApi(cluster.address(1), cluster.security().credentials())) {
      assertThat(api.get("/healthz").body().toString()).contains("degraded", "expires within");
      assertThat(api.get("/v1/status").body().findValuesAsText("code"))
          .contains("CERTIFICATE_EXPIRING");
    }

    GeneratedCluster.init("certificate", files.path().toString(), "--hosts=127.0.0.1");
    cluster.copyBundle(1);
  }

  @Test
  @Order(3)
  void aFullDisk() throws IOException {
    Prerequisites.require(disk.isPresent(), "mounting a file system needs Linux and its superuser");
    SmallDisk small = disk.orElseThrow();
    small.leaveFree(148 << 20);
    awaitProblem(
        "node-3: .* has 1\\d\\d MiB free; increments need 128 MiB", "DISK_LOW", "Free space");
    small.leaveFree(23 << 20);
    awaitProblem(
        "node-3: .*read-only", "DISK_FULL", "Free space", "node-1 .*no: writes need its bookie");

    small.empty();
  }

  @Test
  @Order(4)
  void aStoppedArchive() {
    String archive = "--to=" + processes.directory().resolve("archive");
    run("export", "--events", archive, "--retain=24s");
    awaitProblem("an event archive of namespace default", "ARCHIVE_LAGS", "--retain 0s");

    run("export", "--events", archive, "--retain=0s", "--skip-gap");
  }

  @Test
  @Order(5)
  void aHeapThatRunsShort() {
    run("namespace", "create", "large", "--metrics=clicks");
    // One range gets all keys, so that only its owner's heap has to fill.
    KeyHash hash = new KeyHash("large");
    RangeTable ranges = new RangeTable(4);
    Iterator<String> keys =
        Stream.iterate(0, i -> i + 1)
            .map(i -> i + "x".repeat(480))
            .filter(key -> ranges.rangeOf(hash.hash(key.getBytes(UTF_8))) == 0)
            .iterator();
    try (TallyringClient client =
        cluster.security().client().servers(cluster.address(OBSERVER)).namespace("large").build()) {
      await()
          .atMost(TIMEOUT)
          .until(() -> {
            Iterators.limit(keys, 5_000).forEachRemaining(key -> client.record("clicks", key));
            client.flush();
            return cluster.tally(OBSERVER).run("status").stdout().contains("HEAP_SHORT");
          });
    }
    awaitProblem("node-\\d: new keys", "HEAP_SHORT", "delete keys or namespaces");

    run("namespace", "delete", "large");
  }

  @Test
  @Order(6)
  void aFrozenNode() {
    cluster.node(3).pause();
    awaitProblem("node-3: ", "NODE_(UNREACHABLE|DOWN)", "tart it", "node-1 .*no: ");

    cluster.node(3).resume();
  }

  @Test
  @Order(7)
  void aDrainedNodeThenADeadNodeAndThenNoQuorum() throws IOException {
    run("drain", "node-3");
    awaitProblem("node-3: drained", "NODE_DRAINED", "Restart it");
    cluster.node(3).terminate();
    awaitProblem(
        "node-3: stopped", "NODE_DOWN", "Start it", "node-1 .*no: ZooKeeper needs its vote");
    Tally.Outcome waited = cluster.tally(OBSERVER).run("status", "--wait=1s");
    assertThat(waited.stderr()).contains("has not settled within 1s");
    assertThat(waited.exitCode()).isEqualTo(1);
    cluster.node(1).kill9();
    awaitProblem(
        "no ZooKeeper quorum",
        "NO_QUORUM",
        "Start the stopped nodes",
        "cluster main is UNAVAILABLE",
        "node-1 +unreachable",
        "node-2 +up");

    cluster.startNodes(1, 3);
  }

  @Test
  @Order(8)
  void aLostDiskWhileANodeIsAddedAndRemovedUnderWrites() throws Exception {
    AtomicLong sent = new AtomicLong();
    ScheduledExecutorService ticks = Executors.newSingleThreadScheduledExecutor();
    try (TallyringClient client =
        cluster.security().client().servers(cluster.address(OBSERVER)).deadline(TIMEOUT).build()) {
      var _ =
          ticks.scheduleWithFixedDelay(
              () -> client.record("clicks", "sku-" + sent.getAndIncrement() % 50),
              0,
              200,
              TimeUnit.MILLISECONDS);
      GeneratedCluster.init("node", cluster.directory().toString(), "--host=127.0.0.4");
      cluster.startNodes(4);
      assertThat(run("status", "--wait"))
          .containsPattern("(?m)(^node-\\d +up +\\S+ +1 .*\n){4}")
          .contains("replicas:    3");
      replaceFirstNode();
      removeFourthNode();

      // The cluster now depends on the replaced voter and its replicas.
      cluster.node(3).kill9();
      assertThat(MoreExecutors.shutdownAndAwaitTermination(ticks, TIMEOUT)).isTrue();
      client.flush();
      await()
          .atMost(TIMEOUT)
          .pollInterval(Duration.ofSeconds(1))
          .untilAsserted(() -> assertThat(run("verify")).contains(" 0 mismatches"));
      for (int key = 0; key < 50; key++) {
        assertThat(client.count("clicks", "sku-" + key)).isEqualTo((sent.get() + 49 - key) / 50);
      }
    } finally {
      ticks.shutdownNow();
    }
  }

  private static void replaceFirstNode() throws IOException {
    cluster.node(1).kill9();
    MoreFiles.deleteRecursively(cluster.host(1));
    awaitProblem("node-1: stopped", "NODE_DOWN", "If its disk is lost, run `tally bookie replace`");

    assertThat(run("bookie", "replace", "node-1")).contains("start node-1 on an empty disk");
    cluster.startNodes(1);
  }

  private static void removeFourthNode() {
    TallyProcess removal =
        cluster
            .tally(OBSERVER)
            .begin("node", "remove", cluster.directory().resolve("node-4.conf").toString());
    await()
        .atMost(TIMEOUT)
        .until(() -> removal.stderr().contains("Stop it now") || !removal.isAlive());
    cluster.node(4).terminate();
    assertThat(removal.awaitExit(TIMEOUT)).as(removal.stderr()).isZero();
    run("bookies", "--wait=3m");
    assertThat(cluster.awaitHealthy(OBSERVER)).doesNotContain("node-4");
  }
}
