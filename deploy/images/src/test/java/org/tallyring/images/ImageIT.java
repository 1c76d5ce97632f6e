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

/** The image, and what compose file and chart run from it. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "elsewhere a machine has one loopback address")
final class ImageIT {

  private static final String HOSTS = "hosts";
  private static final String DOMAIN = ".counting.svc.cluster.local";
  private static final String CA = "ca.pem";
  private static final int KEYS = 50;
  private static final JsonMapper JSON = new JsonMapper();

  @TempDir static Path folder;

  @SuppressWarnings("NullAway.Init")
  private static Image image;

  private final Hosts hosts = Hosts.onThisMachine();
  private final ComposeFile compose = ComposeFile.read();
  private final Chart chart = Chart.with();
  private final List<ContainerProcess> processes = new ArrayList<>();
  private @Nullable Asking admin;

  @BeforeAll
  static void unpack() throws Exception {
    // The user of the image is another than the one of the tests, and has to get there.
    Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
    image = Image.unpack(BuildFiles.image(), folder);
  }

  @AfterEach
  void end() {
    processes.forEach(ContainerProcess::kill);
  }

  @Test
  void itSaysWhatItIsAndHowToRunIt() {
    assertThat(image.entryPoint()).containsExactly("/usr/share/tallyring/bin/tally");
    assertThat(image.config().path("User").asText()).isEqualTo("10001:10001");
    assertThat(image.config().path("Volumes").has("/var/lib/tallyring")).isTrue();
    assertThat(image.config().path("Labels").path("org.opencontainers.image.version").asText())
        .isEqualTo(BuildFiles.version());
    assertThat(image.root().resolve("usr/share/tallyring/conf/shard-server.conf")).exists();
    assertThat(image.root().resolve("usr/share/tallyring/deploy/prometheus/tallyring.rules.yml"))
        .exists();
    assertThat(image.root().resolve("usr/share/tallyring/deploy/grafana/tallyring.json")).exists();
  }

  /**
   * One cluster of both: of each role the first process is as the compose file has it, and the
   * second as the chart has it. Of three ZooKeeper servers two are enough, and nobody knows the
   * third. There is one aggregator, the chart's: that of the compose file is told the same.
   */
  @Test
  @Tag("long")
  void whatComposeFileAndChartDescribeCountsTogether() throws Exception {
    for (int number = 1; number <= 2; number++) {
      hosts.name(number, "zookeeper-" + number, pod("zookeeper", number));
    }
    hosts.name(11, "bookie-1");
    hosts.name(12, pod("bookie", 2));
    hosts.name(21, "shard-1");
    hosts.name(22, pod("shard", 2), "shop-shard" + DOMAIN);
    hosts.writeTo(folder.resolve(HOSTS));
    secure();

    startBoth("zookeeper", 1);
    awaitAll();
    startBoth("bookie", 11);
    awaitAll();
    startBoth("shard", 21);
    ContainerProcess leaving = processes.get(processes.size() - 1);
    ContainerProcess aggregator = startPod("Deployment", "aggregator", 31);
    awaitAll();

    ArrayNode events = JSON.createArrayNode();
    Map<String, Long> sent = new TreeMap<>();
    for (int i = 1; i <= KEYS; i++) {
      events.addObject().put("metric", "clicks").put("key", "product-" + i).put("delta", i);
      sent.put("product-" + i, (long) i);
    }
    HttpResponse<String> recorded =
        asking().post(aggregator.at("/v1/namespaces/default/events"), events.toString());
    assertThat(recorded.statusCode()).as(recorded.body()).isEqualTo(200);
    Asking prometheus = Asking.with(folder.resolve("prometheus-security"), CA, "metrics.token");
    for (ContainerProcess watched : List.of(leaving, aggregator)) {
      assertThat(prometheus.get(watched.at("/metrics")).statusCode()).isEqualTo(200);
      assertThat(prometheus.statusForAnybody(watched.at("/metrics"))).isEqualTo(401);
    }
    awaitCounts(aggregator, sent);

    // The chart gives it five minutes to hand its ranges on; with little in them it takes a moment.
    assertThat(leaving.stop()).as("exit code").isZero();
    assertThat(leaving.said()).contains("handing off its ranges").doesNotContain("not handed off");
    awaitCounts(aggregator, sent);
  }

  private static String pod(String role, int number) {
    return "shop-" + role + "-" + number + ".shop-" + role + DOMAIN;
  }

  /** Makes what all others wait for. The chart's finds what the compose file's has made. */
  private void secure() throws Exception {
    Container ofCompose = compose.container("security");
    finish(ofCompose);
    finish(compose.container("prometheus-security"));

    // A server has names of both here, so its certificate has to have them.
    String[] names = ofCompose.arguments().get(ofCompose.arguments().size() - 1).split(",", -1);
    for (int i = 0; i < names.length; i++) {
      names[i] = "security.hosts[" + i + "]=" + names[i];
    }
    JsonNode job = Chart.with(names).job();
    Container ofChart = Chart.container(job, 1, hosts.address(41));
    Files.createSymbolicLink(folder.resolve("shop-security"), folder.resolve("security"));
    List<String> arguments = new ArrayList<>(ofChart.arguments());
    // There is no Kubernetes whose secret it would be.
    assertThat(arguments.remove(arguments.size() - 1)).isEqualTo("shop-security");
    assertThat(arguments.remove(arguments.size() - 1)).isEqualTo("--kubernetes-secret");
    finish(
        new Container(
            ofChart.name(),
            ofChart.entryPoint(),
            arguments,
            ofChart.environment(),
            ofChart.memoryBytes(),
            Map.of("/tmp/security", "shop-security"),
            null));
    admin = Asking.with(folder.resolve("security"), CA, "admin.token");
  }

  private void finish(Container container) throws Exception {
    ContainerProcess.start(image, container, hosts.address(41), folder.resolve(HOSTS), folder)
        .awaitDone();
  }

  private Asking asking() {
    return Objects.requireNonNull(admin);
  }

  /**
   * Starts the first of the compose file and the second of the chart, at addresses side by side.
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
            image, container, hosts.address(address), folder.resolve(HOSTS), folder);
    processes.add(process);
    return process;
  }

  private void awaitAll() {
    processes.forEach(process -> process.awaitReady(asking()));
  }

  private void awaitCounts(ContainerProcess aggregator, Map<String, Long> sent) {
    await()
        .atMost(Duration.ofSeconds(30))
        .pollInterval(Duration.ofMillis(100))
        .untilAsserted(() -> assertThat(counts(aggregator)).isEqualTo(sent));
  }

  private Map<String, Long> counts(ContainerProcess aggregator) throws Exception {
    String body = asking().get(aggregator.at("/top-k?metric=clicks&k=" + 2 * KEYS)).body();
    Map<String, Long> counts = new TreeMap<>();
    for (JsonNode item : JSON.readTree(body).path("items")) {
      counts.put(item.path("id").asText(), item.path("count").longValue());
    }
    return counts;
  }
}
