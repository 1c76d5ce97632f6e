package org.tallyring.systemtests;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;
import static org.tallyring.testkit.Waits.TIMEOUT;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.assertions.LocatorAssertions.IsEmptyOptions;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.commons.io.FileUtils;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryOneTime;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.client.MetricOptions;
import org.tallyring.client.RecordedCount;
import org.tallyring.client.TallyringClient;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.DeleteNamespaceRequest;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.ListSnapshotsRequest;
import org.tallyring.proto.v1.RangeOwnership;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.Topology;
import org.tallyring.systemtests.cluster.ProcessCluster;
import org.tallyring.systemtests.driver.AlertReceiver;
import org.tallyring.systemtests.driver.Chromium;
import org.tallyring.systemtests.driver.Scrape;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.driver.WriteProbes;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Tier;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;

/**
 * Tests a cluster of separate roles: metrics, draining and restarting under writes, stale ZooKeeper
 * data, and the effect of crashes on alerts, minimums and the web UI.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag(Tier.CLUSTERS)
final class ShardLifecycleIT {

  private static final String ALL_RANGES = "%1$d of %1$d ranges".formatted(ProcessCluster.RANGES);
  private static final Duration RESTART_TIMEOUT = Duration.ofMinutes(3);
  private static final Duration STALENESS_TIMEOUT = Duration.ofSeconds(90);

  @RegisterExtension static final Processes processes = new Processes();

  @AutoClose private static ProcessCluster cluster;

  @BeforeAll
  static void start() {
    cluster = ProcessCluster.startInChroot(processes, "/apps/shop");
  }

  @Test
  @Order(1)
  void eachShardExportsItsMetricsOnItsOwnPort() {
    MetricsIT.record(cluster.api());

    MetricsIT.assertExported(
        () ->
            new Scrape(
                cluster.metricsAddresses().stream()
                    .flatMap(address -> Scrape.of(address).samples().stream())
                    .toList()),
        cluster.api(),
        ProcessCluster.RANGES);
    for (String address : cluster.metricsAddresses()) {
      assertThat(Scrape.of(address).sum("tallyring_ranges", "state=\"serving\""))
          .isBetween(1.0, ProcessCluster.RANGES - 1.0);
      assertThat(Scrape.status(address, "/healthz")).isEqualTo(200);
    }
  }

  @Test
  @Order(2)
  void aShardIsDrainedAndRestartedUnderWrites() {
    Tally tally = cluster.tally();
    try (WriteProbes probes =
        new WriteProbes(cluster.shardAddresses(), "default", cluster.api().topology(), "shard-2")) {
      probes.awaitWrites();

      Tally.Outcome drain = tally.run("drain", "shard-2");
      assertThat(drain.exitCode()).as(drain.stderr()).isZero();
      assertThat(drain.stdout()).isEqualTo("shard-2 is empty and may be stopped\n");
      assertThat(rangesOf(cluster.api().topology(), "shard-2")).isZero();
      probes.awaitWrites();
      assertThat(tally.run("shards", "--output", "tsv").lines().get(1))
          .startsWith("shard-2\t")
          .matches(".*\t0\t(true|false)\tDRAINING\t" + System.getProperty("tally.version"));
      assertThat(tally.run("drain", "shard-7").exitCode()).isEqualTo(1);

      assertThat(tally.run("drain", "shard-2", "--cancel").stdout())
          .isEqualTo("shard-2 is no longer draining, and gets its share back\n");
      awaitShare("shard-2");
      await("shard-2 to be active")
          .until(
              () -> tally.run("shards", "--output", "tsv").lines().get(1).contains("\tACTIVE\t"));
      probes.awaitWrites();
      assertThat(tally.run("drain", "shard-2", "--cancel", "--output", "tsv").stdout())
          .isEqualTo("shard-2\tfalse\n");
      tally.run("drain", "shard-2").assertSuccess();

      assertThat(cluster.role("shard-2").terminate()).as("exit code").isZero();
      cluster.restart("shard-2");
      TallyProcess restarted = cluster.role("shard-2");
      restarted.awaitOutput("shard-2 is ready", TIMEOUT);
      awaitShare("shard-2");
      probes.awaitWrites();

      // SIGTERM without a prior drain: the shard hands off its ranges automatically.
      assertThat(restarted.terminate()).as("exit code").isZero();
      await("shard-2 to leave the topology")
          .until(
              cluster.api()::topology,
              topology ->
                  rangesOf(topology, "shard-2") == 0
                      && topology.getGoneShardsList().stream()
                          .anyMatch(gone -> gone.getId().equals("shard-2")));
      assertThat(restarted.stderr())
          .contains("handing off its ranges")
          .doesNotContain("not handed off");
      probes.awaitWrites();
      assertThat(tally.run("shards", "--output", "tsv").lines())
          .last()
          .asString()
          .startsWith("shard-2\t")
          .endsWith("LEFT\t");

      probes.assertCountedOnce();
    }
    cluster.startAll();
  }

  private static long rangesOf(Topology topology, String shard) {
    return topology.getRangesList().stream()
        .filter(range -> range.getOwner().equals(shard) || range.getAssigned().equals(shard))
        .count();
  }

  private static void awaitShare(String shard) {
    await(shard + " to serve its share of the ranges")
        .pollInterval(Duration.ofMillis(50))
        .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
        .until(() ->
            cluster.api().topology().getRangesList().stream()
                    .filter(RangeOwnership::getServing)
                    .filter(range -> range.getOwner().equals(shard))
                    .count()
                >= ProcessCluster.RANGES / ProcessCluster.SHARDS);
  }

  /** Increments 200 keys once each, which fires the rule for each and spreads over the ranges. */
  private static List<String> click(String prefix) {
    List<String> keys = IntStream.range(0, 200).mapToObj(number -> prefix + number).toList();
    RecordRequest.Builder request = RecordRequest.newBuilder();
    for (String key : keys) {
      request.addIncrements(
          Increment.newBuilder().setMetric("clicks").setKey(ByteString.copyFromUtf8(key)));
    }
    cluster.api().counters().record(request.build());
    return keys;
  }

  @Test
  @Order(3)
  void deliversEveryAlertDespiteReceiverAndOwnerOutages() {
    try (AlertReceiver receiver = new AlertReceiver()) {
      Tally tally = cluster.tally();
      Tally.Outcome set =
          tally.run("webhook", "set", "pager", "--url", receiver.url(), "--output", "tsv");
      assertThat(set.exitCode()).as(set.stderr()).isZero();
      receiver.expectSecret(set.lastLine().split("\t", -1)[2]);
      assertThat(tally.run("threshold", "set", "first", "--window", "all", "--limit", "1").stderr())
          .isEmpty();
      await()
          .until(() -> {
            click("ready-" + System.nanoTime() + "-");
            return !receiver.keys().isEmpty();
          });

      receiver.failNext(2);
      List<String> early = click("early-");
      await().until(() -> receiver.failuresLeft() == 0);
      receiver.stop();
      List<String> late = click("late-");
      cluster.role("shard-2").kill9();
      await("shard-2 to own no range")
          .until(() ->
              cluster.api().topology().getRangesList().stream()
                  .noneMatch(range -> range.getOwner().equals("shard-2")));
      receiver.start();

      await("all alerts")
          .untilAsserted(
              () -> assertThat(receiver.keys().values()).containsAll(early).containsAll(late));
      assertThat(receiver.keys().values()).doesNotHaveDuplicates();
      assertThat(receiver.violations()).isEmpty();
    }
    cluster.startAll();
  }

  @Test
  @Order(4)
  void stockIsSoldExactlyOnceDuringAFailover() {
    TallyringClient.Builder clients =
        TallyringClient.builder()
            .servers(cluster.shardAddresses())
            .namespace("sale")
            .deadline(TIMEOUT);
    try (TallyringClient shop = clients.build()) {
      shop.namespaces().create("sale", List.of("views"));
      shop.namespaces().createMetric("sale", "stock", MetricOptions.defaults().minimum(0));
      var lamps = org.tallyring.client.Increment.builder("stock", "lamp");
      shop.recordAsync(lamps.delta(1_000).build()).join();
      int range =
          new RangeTable(ProcessCluster.RANGES)
              .rangeOf(new KeyHash("sale").hash("lamp".getBytes(StandardCharsets.UTF_8)));
      TallyProcess owner = cluster.role(cluster.api().topology().getRanges(range).getOwner());

      int sold =
          FlashSale.run(
              clients,
              50,
              lamps.delta(-1).build(),
              units -> {
                // No buyer can be done yet, and each has a purchase in flight.
                if (units == 300) {
                  owner.kill9();
                }
                // Bounds the sale if the minimum does not hold.
                assertThat(units).isLessThanOrEqualTo(1_000);
              });

      assertThat(owner.isAlive()).isFalse();
      assertThat(sold).isEqualTo(1_000);
      assertThat(shop.count("stock", "lamp")).isZero();
    }
    cluster.startAll();
  }

  /** {@link ChaosIT} also checks quotas through hand-offs and failovers. */
  @Test
  @Order(5)
  @Tag(Tier.SOAK)
  void quotasAreExactDuringAHandOffAndAFailover() {
    TallyringClient.Builder clients =
        TallyringClient.builder().servers(cluster.shardAddresses()).namespace("plans");
    try (TallyringClient admin = clients.build()) {
      admin.namespaces().create("plans", List.of("calls"));
    }
    QuotaRush.assertExact(clients, "killed-", () -> cluster.role("shard-1").kill9());
    QuotaRush.assertExact(
        clients, "handed-off-", () -> assertThat(cluster.role("shard-3").terminate()).isZero());
    cluster.startAll();
  }

  @Test
  @Order(6)
  void concurrentIncrementsOfOneKeyReturnEachCountOnce() {
    TallyringClient.Builder builder = TallyringClient.builder().servers(cluster.shardAddresses());
    var ticket = org.tallyring.client.Increment.of("clicks", "ticket");
    try (TallyringClient first = builder.build();
        TallyringClient second = builder.build()) {
      List<CompletableFuture<RecordedCount>> calls =
          IntStream.range(0, 1_000)
              .parallel()
              .mapToObj(call -> (call % 2 == 0 ? first : second).recordAndCount(ticket))
              .toList();
      assertThat(calls.stream().map(call -> call.join().count()).sorted())
          .isEqualTo(LongStream.rangeClosed(1, 1_000).boxed().toList());
    }
  }

  @Test
  @Order(7)
  void theDashboardWarnsWhileRangesAreUnavailable() {
    try (BrowserContext browser = Chromium.shared().newContext()) {
      click("seen-");
      Page page = browser.newPage();
      page.navigate("http://" + cluster.address());
      assertThat(page.locator("#freshness")).containsText(ALL_RANGES);
      assertThat(page.locator("#warning")).isEmpty();

      // Kills all shards, because the others would take over a single shard's ranges within
      // moments.
      for (String shard : List.of("shard-1", "shard-2", "shard-3")) {
        cluster.role(shard).kill9();
      }
      assertThat(page.locator("#warning")).containsText(ALL_RANGES + " are unavailable");

      cluster.startAll();
      // That returns at once, because the aggregator still has the last topology.
      assertThat(page.locator("#warning"))
          .isEmpty(new IsEmptyOptions().setTimeout((double) RESTART_TIMEOUT.toMillis()));
      assertThat(page.locator("#freshness")).containsText(ALL_RANGES);
    }
  }

  @Test
  @Order(8)
  void theMissingReplicasOfAStoppedBookieAreReported() {
    awaitReplicas("2", "serving");

    cluster.stop("bookie-2");
    awaitReplicas("1", "degraded");
    assertThat(cluster.api().get("/healthz").body().path("under_replicated_ledgers").asInt())
        .isPositive();
    String metrics = cluster.metricsAddresses().get(0);
    await("the metric")
        .until(() -> Scrape.of(metrics).sum("tallyring_under_replicated_ledgers") > 0);

    cluster.startAll();
    awaitReplicas("2", "serving");
  }

  /** Waits for a health status, and for the lowest value of the last column of tally ranges. */
  private static void awaitReplicas(String fewest, String status) {
    await("health to be " + status)
        .atMost(RESTART_TIMEOUT)
        .untilAsserted(() -> {
          assertThat(cluster.api().get("/healthz").body().path("status").asText())
              .isEqualTo(status);
          assertThat(
                  cluster.tally().run("ranges", "--output", "tsv").lines().stream()
                      .map(line -> line.substring(line.lastIndexOf('\t') + 1))
                      .min(String::compareTo))
              .hasValue(fewest);
        });
  }

  @Test
  @Order(9)
  void adminCallsToAStalledZooKeeperEndAtTheirDeadlinesAndDelayNoWrite() {
    TallyProcess zooKeeper = cluster.role(cluster.zookeepers().get(0));
    var admin = AdminServiceGrpc.newFutureStub(cluster.api().admin().getChannel());
    cluster.tally().succeed("namespace", "create", "stalled", "--metrics", "clicks");
    long threads = platformThreads();
    try (WriteProbes probes =
        new WriteProbes(cluster.shardAddresses(), "stalled", cluster.api().topology(), "shard-2")) {
      probes.awaitWrites();
      zooKeeper.pause();
      try {
        List<ListenableFuture<?>> calls = new ArrayList<>();
        for (int i = 0; i < 1_000; i++) {
          var stub = admin.withDeadlineAfter(Duration.ofSeconds(4));
          calls.add(stub.listSnapshots(ListSnapshotsRequest.getDefaultInstance()));
          calls.add(
              stub.deleteNamespace(DeleteNamespaceRequest.newBuilder().setName("n" + i).build()));
        }
        probes.awaitWrites();
        assertThat(platformThreads()).isLessThan(threads + 100);

        // A shard that notices the outage before a call's deadline rejects the call.
        assertThat(calls)
            .extracting(call -> Status.fromThrowable(catchThrowable(call::get)).getCode())
            .isSubsetOf(Status.Code.DEADLINE_EXCEEDED, Status.Code.UNAVAILABLE);
        probes.awaitWrites();
      } finally {
        zooKeeper.resume();
      }
      probes.assertCountedOnce();
    }
    awaitReplicas("2", "serving");
  }

  /** The threads of the operating system in the shards and the aggregator. */
  private static long platformThreads() {
    return Stream.concat(cluster.shards().stream(), Stream.of("aggregator"))
        .mapToLong(role -> new File("/proc/" + cluster.role(role).pid() + "/task").list().length)
        .sum();
  }

  @Test
  @Order(10)
  void shardsAndBookiesStoreNothingOutsideTheChroot() throws Exception {
    try (CuratorFramework zooKeeper =
        CuratorFrameworkFactory.newClient(cluster.zookeeperAddresses(), new RetryOneTime(100))) {
      zooKeeper.start();

      assertThat(zooKeeper.getChildren().forPath("/")).containsOnly("apps", "zookeeper");
      assertThat(zooKeeper.getChildren().forPath("/apps/shop"))
          .containsOnly("ledgers", "tallyring", "tallyring-bookies");
    }
  }

  @Test
  @Order(11)
  void aStaleZooKeeperStopsShardsAndBookiesAndItsNewestCopyHasEveryIncrement() throws IOException {
    String zooKeeper = cluster.zookeepers().get(0);
    Path roles = processes.directory().resolve("data-of-roles");
    Path data = roles.resolve(zooKeeper);
    Path older = data.resolveSibling("older");
    Path newest = data.resolveSibling("newest");
    FileUtils.copyDirectory(data.toFile(), older.toFile());
    List<Long> copied = generations(roles);
    cluster.tally().succeed("namespace", "create", "shop");
    cluster.tally().succeed("record", "lamp", "--namespace", "shop", "--delta", "42");
    // Adds a ledger, which need not be on every bookie.
    cluster.tally().succeed("snapshot", "create", "monday", "--namespace", "shop");
    // A bookie notices an old copy only once it has raised its generation, which it does
    // periodically.
    await("every bookie to raise its generation")
        .atMost(STALENESS_TIMEOUT)
        .until(
            () -> generations(roles),
            now -> IntStream.range(0, now.size()).allMatch(i -> now.get(i) > copied.get(i)));

    cluster.stop(zooKeeper);
    Files.move(data, newest);
    Files.move(older, data);
    cluster.restart(zooKeeper);

    for (String shard : cluster.shards()) {
      assertStops(shard, "has an older copy of cluster");
    }
    for (int i = 1; i <= ProcessCluster.BOOKIES; i++) {
      assertStops("bookie-" + i, "metadata is older than the data of bookie");
    }
    cluster.restart("bookie-1");
    assertStops("bookie-1", "not started: ZooKeeper's metadata is older");

    // As the runbook says: stop all processes, then replace the data.
    cluster.stop("aggregator");
    cluster.stop(zooKeeper);
    Files.move(data, older);
    Files.move(newest, data);
    cluster.startAll();

    assertThat(
            cluster
                .tally()
                .succeed("count", "lamp", "--namespace", "shop", "--output", "tsv")
                .stdout())
        .isEqualTo("lamp\t42\n");
    assertThat(cluster.tally().succeed("verify").stdout()).contains(" 0 mismatches");
  }

  private static List<Long> generations(Path roles) throws IOException {
    List<Long> generations = new ArrayList<>();
    for (int i = 1; i <= ProcessCluster.BOOKIES; i++) {
      Path file = roles.resolve("bookie-" + i).resolve("metadata-generation");
      String text = Files.exists(file) ? Files.readString(file).strip() : "";
      generations.add(text.isEmpty() ? 0 : Long.parseLong(text));
    }
    return generations;
  }

  private static void assertStops(String name, String message) {
    assertThat(cluster.role(name).awaitExit(STALENESS_TIMEOUT)).as(name).isEqualTo(1);
    assertThat(cluster.role(name).stderr()).contains(message);
  }
}
