package org.tallyring.images;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.testkit.Prerequisites;
import org.tallyring.testkit.Tier;

/** Runs the image as the compose file and the chart configure it. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "elsewhere a machine has one loopback address")
@Tag(Tier.INTEGRATIONS)
final class ImageIT {

  private static final String HOSTS = "hosts";
  private static final String DOMAIN = ".counting.svc.cluster.local";
  private static final String CA = "ca.pem";
  private static final int KEYS = 50;
  private static final JsonMapper JSON = new JsonMapper();

  @TempDir static Path directory;

  @SuppressWarnings("NullAway.Init")
  private static Image image;

  private final Hosts hosts = Hosts.onThisMachine();
  private final ComposeFile compose = ComposeFile.read();
  private final Chart chart = Chart.with();
  private final List<ContainerProcess> processes = new ArrayList<>();
  private @Nullable ContainerClient admin;

  @BeforeAll
  static void unpack() throws Exception {
    // The image's user differs from the test's user and needs access to the directory.
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
    image = Image.unpack(BuildFiles.image(), directory);
  }

  @AfterEach
  void end() {
    processes.forEach(ContainerProcess::kill);
  }

  @Test
  void imageDeclaresItsEntryPointUserAndVersion() {
    assertThat(image.entryPoint()).containsExactly("/usr/share/tallyring/bin/tally");
    assertThat(image.config().path("User").asText()).isEqualTo("10001:10001");
    assertThat(image.config().path("Volumes").has("/var/lib/tallyring")).isTrue();
    assertThat(image.config().path("Labels").path("org.opencontainers.image.version").asText())
        .isEqualTo(BuildFiles.version());
    assertThat(image.root().resolve("usr/share/tallyring/conf/shard-server.conf")).exists();
    assertThat(image.root().resolve("usr/share/tallyring/deploy/prometheus/tallyring.rules.yml"))
        .exists();
    assertThat(image.root().resolve("usr/share/tallyring/deploy/grafana/tallyring.json")).exists();
    assertThat(image.root().resolve("usr/share/tallyring").toFile().list())
        .contains("LICENSE", "NOTICE", "THIRD-PARTY.txt");
  }

  /**
   * Builds one mixed cluster: the first process of each role comes from the compose file, the
   * second from the chart. Two of three ZooKeeper servers form a quorum; the third does not
   * resolve. Only the chart's aggregator runs, because the compose file's has the same settings.
   */
  @Test
  void composeAndChartContainersFormAWorkingCluster() throws Exception {
    for (int number = 1; number <= 2; number++) {
      hosts.name(number, "zookeeper-" + number, pod("zookeeper", number));
    }
    hosts.name(11, "bookie-1");
    hosts.name(12, pod("bookie", 2));
    hosts.name(21, "shard-1");
    hosts.name(22, pod("shard", 2), "shop-shard" + DOMAIN);
    hosts.writeTo(directory.resolve(HOSTS));
    createSecurityFiles();

    startBoth("zookeeper", 1);
    awaitAll();
    startBoth("bookie", 11);
    awaitAll();
    startBoth("shard", 21);
    ContainerProcess leaving = processes.get(processes.size() - 1);
    ContainerProcess aggregator = startPod("Deployment", "aggregator", 31);
    awaitAll();

    Map<String, Long> sent = record(aggregator);
    ContainerClient prometheus =
        ContainerClient.with(directory.resolve("prometheus-security"), CA, "metrics.token");
    for (ContainerProcess scraped : List.of(leaving, aggregator)) {
      assertThat(prometheus.get(scraped.at("/metrics")).statusCode()).isEqualTo(200);
      assertThat(prometheus.statusWithoutToken(scraped.at("/metrics"))).isEqualTo(401);
    }
    awaitCounts(aggregator, sent);

    // The chart allows five minutes for the hand-off, but small ranges move quickly.
    assertThat(leaving.stop()).as("exit code").isZero();
    assertThat(leaving.output())
        .contains("handing off its ranges")
        .doesNotContain("not handed off");
    awaitCounts(aggregator, sent);
  }

  /**
   * Installs three nodes. The soak also adds a fourth, restarts a voter, and removes the fourth.
   */
  @Test
  void nodesOfTheChartRunUnderAnArbitraryUserId() throws Exception {
    Prerequisites.require(System.getProperty("user.name").equals("root"), "only root can setuid");
    Chart nodes =
        Chart.with(
            "layout=nodes",
            "userId=platform",
            "verify.schedule=@weekly",
            "node.settings.cluster\\.ranges=8");
    Path dns = hosts.writeTo(directory.resolve(HOSTS));
    RestrictedPods pods = new RestrictedPods(image, dns, directory.resolve("nodes"));
    Path secret = pods.createSecret(nodes);
    admin = ContainerClient.with(secret, CA, "admin.token");
    JsonNode set = nodes.object("StatefulSet", "node");

    ContainerProcess first = startNode(pods, set, 1, 1);
    if (Tier.isSoak()) {
      // Its peers have no DNS records yet. It must pass the startup probe all the same.
      first.awaitSuccess(admin, first.at("/livez"));
      assertThat(admin.statusWithoutToken(first.at("/readyz"))).isEqualTo(503);
    }
    ContainerProcess second = startNode(pods, set, 2, 2);
    startNode(pods, set, 3, 3);
    awaitAll();
    Map<String, Long> sent = record(first);
    ContainerClient prometheus = ContainerClient.with(secret, CA, "metrics.token");
    assertThat(prometheus.get(second.at("/metrics")).statusCode()).isEqualTo(200);
    awaitCounts(second, sent);
    assertThat(Files.getAttribute(directory.resolve("nodes/shop-node-1/node/bookie"), "unix:uid"))
        .isEqualTo(RestrictedPods.ID);
    awaitMembers(second);
    if (!Tier.isSoak()) {
      return;
    }

    ContainerProcess added = startNode(pods, set, 4, 4);
    added.awaitReady(admin);
    awaitMembers(second, "node-4 up");

    // A rolling update gives the pod of a voter another address.
    stopNode(first, 1);
    ContainerProcess moved = startNode(pods, set, 1, 11);
    moved.awaitReady(admin);
    awaitMembers(moved, "node-4 up");

    stopNode(added, 4);
    hosts.name(2, "shop-aggregator");
    hosts.writeTo(dns);
    JsonNode task = nodes.object("CronJob", "verify").at("/spec/jobTemplate");
    JsonNode removal = task.deepCopy();
    ((ArrayNode) removal.findValue("args")).insert(1, "remove").add("node-4").set(0, "bookie");
    pods.start(removal, 1, hosts.address(41)).awaitDone();
    awaitMembers(moved);
    awaitCounts(moved, sent);
    pods.start(task, 2, hosts.address(42)).awaitDone();
  }

  private void stopNode(ContainerProcess node, int address) throws InterruptedException {
    assertThat(node.stop()).as("exit code").isZero();
    assertThat(node.output()).contains("handing off its ranges").doesNotContain("not handed off");
    hosts.remove(address);
  }

  /** Waits until the status lists the three voters, and exactly these other nodes. */
  private void awaitMembers(ContainerProcess node, String... others) {
    List<String> expected =
        new ArrayList<>(List.of("node-1 up voter", "node-2 up voter", "node-3 up voter"));
    expected.addAll(List.of(others));
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> assertThat(members(node)).isEqualTo(expected));
  }

  private ContainerProcess startNode(RestrictedPods pods, JsonNode set, int number, int address)
      throws IOException {
    hosts.name(address, pod("node", number));
    hosts.writeTo(directory.resolve(HOSTS));
    ContainerProcess process = pods.start(set, number, hosts.address(address));
    processes.add(process);
    return process;
  }

  private List<String> members(ContainerProcess node) throws Exception {
    List<String> members = new ArrayList<>();
    String status = adminClient().get(node.at("/v1/status")).body();
    for (JsonNode row : JSON.readTree(status).path("nodes")) {
      boolean votes = ComposeFile.texts(row.path("roles")).contains("zookeeper");
      members.add(
          row.path("id").asText() + " " + row.path("state").asText() + (votes ? " voter" : ""));
    }
    return members;
  }

  private static String pod(String role, int number) {
    return "shop-" + role + "-" + number + ".shop-" + role + DOMAIN;
  }

  /**
   * Runs the jobs that create the security files. The chart's job finds those of the compose file.
   */
  private void createSecurityFiles() throws Exception {
    Container ofCompose = compose.container("security");
    runJob(ofCompose);
    // Twice, as after a restart. The chart's job then has to issue a certificate through the link.
    runJob(compose.container("admin-security"));
    runJob(compose.container("admin-security"));
    for (String secret : List.of("ca.key", "admin.token")) {
      assertThat(Files.readSymbolicLink(directory.resolve("security").resolve(secret)))
          .hasParentRaw(directory.resolve("admin-security"))
          .isNotEmptyFile();
    }
    runJob(compose.container("prometheus-security"));

    // The certificate must cover the host names of both deployments.
    String[] names = ofCompose.arguments().get(ofCompose.arguments().size() - 1).split(",", -1);
    for (int i = 0; i < names.length; i++) {
      names[i] = "security.hosts[" + i + "]=" + names[i];
    }
    Files.createSymbolicLink(directory.resolve(Chart.SECRET), directory.resolve("security"));
    runJob(Chart.with(names).securityContainer());
    admin = ContainerClient.with(directory.resolve("security"), CA, "admin.token");
  }

  private void runJob(Container container) throws Exception {
    ContainerProcess.start(image, container, hosts.address(41), directory.resolve(HOSTS), directory)
        .awaitDone();
  }

  private ContainerClient adminClient() {
    return Objects.requireNonNull(admin);
  }

  /**
   * Starts instance 1 from the compose file and instance 2 from the chart, at adjacent addresses.
   */
  private void startBoth(String role, int address) throws IOException {
    start(compose.container(role + "-1"), address);
    startPod("StatefulSet", role, address + 1);
  }

  private ContainerProcess startPod(String kind, String role, int address) throws IOException {
    return start(Chart.container(chart.object(kind, role), 2, hosts.address(address)), address);
  }

  private ContainerProcess start(Container container, int address) throws IOException {
    ContainerProcess process =
        ContainerProcess.start(
            image, container, hosts.address(address), directory.resolve(HOSTS), directory);
    processes.add(process);
    return process;
  }

  private void awaitAll() {
    processes.forEach(process -> process.awaitReady(adminClient()));
  }

  /** Writes increments, and returns their counts. */
  private Map<String, Long> record(ContainerProcess aggregator) throws Exception {
    ArrayNode events = JSON.createArrayNode();
    Map<String, Long> sent = new TreeMap<>();
    for (int i = 1; i <= KEYS; i++) {
      events.addObject().put("metric", "clicks").put("key", "product-" + i).put("delta", i);
      sent.put("product-" + i, (long) i);
    }
    HttpResponse<String> recorded =
        adminClient().post(aggregator.at("/v1/namespaces/default/events"), events.toString());
    assertThat(recorded.statusCode()).as(recorded.body()).isEqualTo(200);
    return sent;
  }

  private void awaitCounts(ContainerProcess aggregator, Map<String, Long> sent) {
    await()
        .pollInterval(Duration.ofMillis(100))
        .untilAsserted(() -> assertThat(counts(aggregator)).isEqualTo(sent));
  }

  private Map<String, Long> counts(ContainerProcess aggregator) throws Exception {
    String body = adminClient().get(aggregator.at("/top-k?metric=clicks&k=" + 2 * KEYS)).body();
    Map<String, Long> counts = new TreeMap<>();
    for (JsonNode item : JSON.readTree(body).path("items")) {
      counts.put(item.path("id").asText(), item.path("count").longValue());
    }
    return counts;
  }
}
