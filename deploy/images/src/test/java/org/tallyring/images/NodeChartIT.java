package org.tallyring.images;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.testkit.Tier;

/** Renders the chart's default layout, {@code nodes}. */
@Tag(Tier.INTEGRATIONS)
final class NodeChartIT {

  private static Chart nodes(String... values) {
    return Chart.ofDefaults(values);
  }

  private static JsonNode set(String... values) {
    return nodes(values).object("StatefulSet", "node");
  }

  @Test
  void oneStatefulSetServesTheClientsAndTheJobs() throws Exception {
    Chart chart =
        nodes(
            "backup.schedule=@daily",
            "backup.to=s3://backups",
            "verify.schedule=@weekly",
            "aggregator.service.type=LoadBalancer");

    for (JsonNode object : chart.objects()) {
      assertThat(KubernetesModel.read(object).getMetadata().getName()).startsWith("shop-");
    }
    assertThat(chart.pods()).hasSize(1);
    JsonNode labels = chart.pods().get(0).at("/metadata/labels");
    JsonNode clients = chart.object("Service", "aggregator").path("spec");
    assertThat(clients.path("selector")).isEqualTo(labels);
    assertThat(clients.path("type").asText()).isEqualTo("LoadBalancer");
    assertThat(clients.has("publishNotReadyAddresses")).isFalse();
    assertThat(chart.object("PodDisruptionBudget", "node").at("/spec/selector/matchLabels"))
        .isEqualTo(labels);
    assertThat(chart.object("CronJob", "backup").toString())
        .contains("--server=shop-aggregator:7070");
  }

  /** A node is not ready without its peers, and a restart does not help one that is cut off. */
  @Test
  void onlyTheClientsDependOnReadiness() {
    Chart chart = nodes();
    JsonNode set = chart.object("StatefulSet", "node");
    JsonNode container = set.at("/spec/template/spec/containers/0");

    assertThat(set.at("/spec/podManagementPolicy").asText()).isEqualTo("Parallel");
    assertThat(chart.object("Service", "node").at("/spec/publishNotReadyAddresses").asBoolean())
        .isTrue();
    assertThat(Stream.of("startupProbe", "livenessProbe", "readinessProbe"))
        .map(probe -> container.path(probe).at("/httpGet/path").asText())
        .containsExactly("/livez", "/livez", "/readyz");
    assertThat(container.at("/readinessProbe/initialDelaySeconds").intValue()).isEqualTo(40);
    assertThat(container.path("readinessProbe").has("successThreshold")).isFalse();
  }

  @Test
  void theValuesOfANodeReachItsPod() {
    JsonNode set =
        set(
            "node.drainSeconds=600",
            "node.storage.size=5G",
            "node.replicas=5",
            "node.voters=5",
            "security.enabled=false",
            "node.settings.node\\.zone=a",
            "node.settings.zookeeper\\.tick-millis=500",
            "node.settings.bookie\\.zone=b",
            "node.settings.cluster\\.ranges=256",
            "node.settings.aggregator\\.sites=https://shop.example");
    Container container = Chart.container(set, 5, "10.0.0.5");

    assertThat(set.at("/spec/template/spec/terminationGracePeriodSeconds").intValue())
        .isEqualTo(645);
    assertThat(container.environment())
        .containsEntry("TALLY_SHUTDOWN_DRAIN_TIMEOUT", "600s")
        .containsEntry("TALLY_HISTORY_CACHE_BYTES", "500000000")
        .containsEntry("TALLY_NODE_HOST", "10.0.0.5")
        .containsEntry("TALLY_NODE_ZONE", "a")
        .containsEntry("TALLY_CLUSTER_RANGES", "256")
        .doesNotContainKey("TALLY_TLS_CERT");
    assertThat(container.environment().get("TALLY_ZOOKEEPER_SERVERS"))
        .endsWith(",5@shop-node-5.shop-node.counting.svc.cluster.local:7190:7200");
    assertThat(container.environment().get("TALLY_ZOOKEEPER_CONNECT"))
        .endsWith(",shop-node-5.shop-node:7090");
  }

  @ParameterizedTest
  @CsvSource({"3, 3, true", "3, 4, false", "5, 5, true", "5, 10, false"})
  void onlyTheFirstPodsVote(int voters, int number, boolean votes, @TempDir Path bin)
      throws Exception {
    JsonNode set = set("node.replicas=10", "node.voters=" + voters);
    Container container = Chart.container(set, number, "10.0.0.1");
    Files.writeString(bin.resolve("tally"), "#!/bin/sh\nexport -p\n").toFile().setExecutable(true);
    ProcessBuilder pod = new ProcessBuilder(container.entryPoint());
    pod.environment().putAll(container.environment());
    pod.environment().put("PATH", bin.toString());

    List<String> variables = pod.start().inputReader(UTF_8).lines().toList();

    assertThat(variables).anyMatch(line -> line.contains("TALLY_ZOOKEEPER_CONNECT="));
    assertThat(variables)
        .filteredOn(line -> line.matches(".*TALLY_ZOOKEEPER_(ID|SERVERS)=.*"))
        .hasSize(votes ? 2 : 0);
  }

  @Test
  void addingANodeRestartsNoOther() {
    assertThat(set("node.replicas=6").at("/spec/template")).isEqualTo(set().at("/spec/template"));
  }

  @Test
  void aNodeMountsNoAdminSecret() {
    assertThat(Chart.secretFiles(set("security.tlsSecret=issued")))
        .containsOnlyKeys(
            "ca.pem", "server.pem", "server.key", "callers", "zookeeper.login", "read.token")
        .containsEntry("server.key", "issued/tls.key");
  }

  @ParameterizedTest
  @CsvSource({
    "node.replicas=2, minimum",
    "node.voters=4, 'value must be one of 3, 5'",
    "node.voters=5, 'node.replicas: 3 (expected: at least node.voters, 5)'",
    "node.replicas=65, 'node.replicas: 65 (expected: at most the number of ranges, 64)'",
    "node.settings.cluster\\.replicas=5, 5 with at least five nodes",
    "node.settings.cluster\\.replicas=4, 'cluster.replicas: 4'",
    "node.settings.metrics\\.port=7300, metrics.port",
    "node.settings.journal\\.retension=1d, journal.retension",
    "shard.settings.storage\\.max-format=6, Set node.settings instead",
    "bookie.storage.className=fast, Set node.storage.className instead"
  })
  void rejectsInvalidValues(String value, String message) {
    assertThatThrownBy(() -> nodes(value)).hasMessageContaining(message);
  }
}
