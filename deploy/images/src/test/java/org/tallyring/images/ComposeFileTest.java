package org.tallyring.images;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ComposeFileTest {

  private final ComposeFile file = ComposeFile.read();

  @Test
  void definesAFullClusterWithMonitoring() {
    assertThat(file.services().keySet())
        .containsExactlyInAnyOrder(
            "security",
            "admin-security",
            "prometheus-security",
            "zookeeper-1",
            "zookeeper-2",
            "zookeeper-3",
            "bookie-1",
            "bookie-2",
            "bookie-3",
            "shard-1",
            "shard-2",
            "shard-3",
            "aggregator-1",
            "aggregator-2",
            "prometheus",
            "grafana");
    assertThat(file.containers()).hasSize(14);
  }

  @ParameterizedTest
  @ValueSource(strings = {"nodes.yaml", "compose.yaml"})
  void usesTheImageOfThisVersion(String name) {
    ComposeFile file = ComposeFile.read(name);
    assertThat(file.services().values().stream().map(service -> service.path("image").asText()))
        .contains("tallyring:" + BuildFiles.version())
        .allMatch(image -> image.matches("[a-z/]+:v?[0-9].*"), "has a version");
  }

  @ParameterizedTest
  @CsvSource({"nodes.yaml, 5", "compose.yaml, 4"})
  void publishesPortsOnLoopbackOnly(String name, int ports) {
    ComposeFile file = ComposeFile.read(name);
    List<String> published = new ArrayList<>();
    file.services()
        .values()
        .forEach(service -> published.addAll(ComposeFile.texts(service.path("ports"))));

    assertThat(published).hasSize(ports).allMatch(port -> port.startsWith("127.0.0.1:"));
    assertThat(published).extracting(port -> port.split(":", -1)[1]).doesNotHaveDuplicates();
  }

  @ParameterizedTest
  @ValueSource(strings = {"nodes.yaml", "compose.yaml"})
  void mountsExistAndEachVolumeHasOneWriter(String name) {
    ComposeFile file = ComposeFile.read(name);
    List<String> volumes = new ArrayList<>();
    for (JsonNode service : file.services().values()) {
      for (String mount : ComposeFile.texts(service.path("volumes"))) {
        String source = mount.split(":", -1)[0];
        if (source.startsWith(".")) {
          assertThat(ComposeFile.folder().resolve(source)).exists();
          assertThat(mount).endsWith(":ro");
        } else if (!mount.endsWith(":ro")) {
          volumes.add(source);
        }
      }
    }
    // The two jobs that prepare this volume run in turn.
    volumes.remove("security");
    assertThat(volumes)
        .doesNotHaveDuplicates()
        .containsExactlyInAnyOrderElementsOf(file.volumes().keySet());
  }

  @ParameterizedTest
  @ValueSource(strings = {"nodes.yaml", "compose.yaml"})
  void onlyTheJobsMountTheAdminSecrets(String name) {
    ComposeFile file = ComposeFile.read(name);
    assertThat(file.services().keySet())
        .filteredOn(service -> file.mounts(service).containsValue("admin-security"))
        .containsExactly("admin-security", "security");
    assertThat(file.services().keySet())
        .filteredOn(service -> file.dependencies(service).contains("security"))
        .containsExactly("admin-security");
    assertThat(file.container("admin-security"))
        .isEqualTo(ComposeFile.read().container("admin-security"));
  }

  /** Each service waits for its dependencies, so a cycle would block start-up. */
  @Test
  void dependenciesHaveNoCycle() {
    Set<String> started = new HashSet<>();
    Set<String> waiting = new TreeSet<>(file.services().keySet());
    while (!waiting.isEmpty()) {
      List<String> next =
          waiting.stream().filter(name -> started.containsAll(file.dependencies(name))).toList();
      assertThat(next).as("what can start next of %s", waiting).isNotEmpty();
      started.addAll(next);
      next.forEach(waiting::remove);
    }
    assertThat(file.dependencies("aggregator-1")).containsExactly("shard-1", "shard-2", "shard-3");
  }

  /** This lets ImageIT run only one of the two. */
  @Test
  void aggregatorSettingsMatchTheChart() {
    Container ofChart =
        Chart.container(Chart.with().object("Deployment", "aggregator"), 1, "10.0.0.1");
    Map<String, String> composeSettings =
        new TreeMap<>(file.container("aggregator-1").environment());
    Map<String, String> chartSettings = new TreeMap<>(ofChart.environment());
    chartSettings.remove("POD_IP");
    assertThat(file.mounts("aggregator-1").keySet()).isEqualTo(ofChart.mounts().keySet());

    assertThat(composeSettings.remove("TALLY_AGGREGATOR_SEEDS"))
        .isEqualTo("shard-1:7071,shard-2:7071,shard-3:7071");
    assertThat(chartSettings.remove("TALLY_AGGREGATOR_SEEDS"))
        .isEqualTo("shop-shard.counting.svc.cluster.local:7071");

    assertThat(composeSettings).isEqualTo(chartSettings);
  }

  /** Each target must have the scheme and port of the process's readiness check. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "nodes.yaml",
        "compose.yaml",
        "compose.yaml:open.yaml",
        "nodes.yaml:nodes-open.yaml"
      })
  void prometheusScrapesEveryProcess(String name) throws IOException {
    ComposeFile compose = ComposeFile.read(name);
    String config = compose.mounts("prometheus").get("/etc/prometheus/prometheus.yml");
    String text = Files.readString(ComposeFile.folder().resolve(config));
    List<String> targets = new ArrayList<>();
    for (JsonNode job : YamlText.documents(text).get(0).path("scrape_configs")) {
      String scheme = job.path("scheme").asText("http");
      for (JsonNode group : job.path("static_configs")) {
        ComposeFile.texts(group.path("targets"))
            .forEach(target -> targets.add(scheme + "://" + target));
      }
    }
    assertThat(targets)
        .containsExactlyInAnyOrderElementsOf(
            compose.containers().stream()
                .filter(container -> container.ready() != null)
                .map(ComposeFileTest::scrapeTarget)
                .toList());
  }

  private static String scrapeTarget(Container container) {
    URI ready = Objects.requireNonNull(container.ready());
    return ready.getScheme() + "://" + container.name() + ":" + ready.getPort();
  }

  /** The override must leave no security setting in effect. */
  @ParameterizedTest
  @ValueSource(strings = {"compose.yaml:open.yaml", "nodes.yaml:nodes-open.yaml"})
  void openClusterHasNoSecuritySettings(String names) {
    for (Container container : ComposeFile.read(names).containers()) {
      assertThat(container.environment().entrySet())
          .filteredOn(setting -> setting.getValue().startsWith("/etc/tallyring"))
          .isEmpty();
      assertThat(String.valueOf(container.ready())).doesNotStartWith("https");
    }
  }
}
