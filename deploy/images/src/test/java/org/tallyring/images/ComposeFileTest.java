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
import org.junit.jupiter.params.provider.ValueSource;

final class ComposeFileTest {

  private final ComposeFile file = ComposeFile.read();

  @Test
  void aWholeClusterIsThereWithWhatWatchesIt() {
    assertThat(file.services().keySet())
        .containsExactlyInAnyOrder(
            "security",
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
    assertThat(file.containers()).hasSize(13);
  }

  @Test
  void theImageIsTheOneOfThisVersion() {
    assertThat(file.services().values().stream().map(service -> service.path("image").asText()))
        .contains("tallyring:" + BuildFiles.version())
        .allMatch(image -> image.matches("[a-z/]+:v?[0-9].*"), "has a version");
  }

  @Test
  void nothingIsReachableFromOtherMachines() {
    List<String> published = new ArrayList<>();
    file.services()
        .values()
        .forEach(service -> published.addAll(ComposeFile.texts(service.path("ports"))));

    assertThat(published).hasSize(4).allMatch(port -> port.startsWith("127.0.0.1:"));
    assertThat(published).extracting(port -> port.split(":", -1)[1]).doesNotHaveDuplicates();
  }

  @Test
  void whatIsMountedIsThereAndOneServiceWritesToEachVolume() {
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
    assertThat(volumes)
        .doesNotHaveDuplicates()
        .containsExactlyInAnyOrderElementsOf(file.volumes().keySet());
  }

  /** Each waits for what it needs to be ready, so nothing may wait for itself. */
  @Test
  void thereIsAnOrderToStartIn() {
    Set<String> started = new HashSet<>();
    Set<String> waiting = new TreeSet<>(file.services().keySet());
    while (!waiting.isEmpty()) {
      List<String> next =
          waiting.stream().filter(name -> started.containsAll(file.needs(name))).toList();
      assertThat(next).as("what can start next of %s", waiting).isNotEmpty();
      started.addAll(next);
      next.forEach(waiting::remove);
    }
    assertThat(file.needs("aggregator-1")).containsExactly("shard-1", "shard-2", "shard-3");
  }

  /** So it is enough to run one of them. */
  @Test
  void anAggregatorIsToldWhatThatOfTheChartIs() {
    Container ofChart =
        Chart.container(Chart.with().object("Deployment", "aggregator"), 1, "10.0.0.1");
    Map<String, String> here = new TreeMap<>(file.container("aggregator-1").environment());
    Map<String, String> there = new TreeMap<>(ofChart.environment());
    there.remove("POD_IP");
    assertThat(file.mounts("aggregator-1").keySet()).isEqualTo(ofChart.mounts().keySet());

    assertThat(here.remove("TALLY_AGGREGATOR_SEEDS"))
        .isEqualTo("shard-1:7071,shard-2:7071,shard-3:7071");
    assertThat(there.remove("TALLY_AGGREGATOR_SEEDS"))
        .isEqualTo("shop-shard.counting.svc.cluster.local:7071");
    // Only the chart keeps the admin's token out of the servers.
    assertThat(here.remove("TALLY_TOKEN_FILE")).endsWith("/admin.token");
    assertThat(there.remove("TALLY_TOKEN_FILE")).endsWith("/metrics.token");
    assertThat(here).isEqualTo(there);
  }

  /** Each where and how it says whether it is ready. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void prometheusLooksAtEachProcess(boolean isSecure) throws IOException {
    ComposeFile compose = isSecure ? file : ComposeFile.readOpen();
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
                .map(ComposeFileTest::asked)
                .toList());
  }

  private static String asked(Container container) {
    URI ready = Objects.requireNonNull(container.ready());
    return ready.getScheme() + "://" + container.name() + ":" + ready.getPort();
  }

  /** As the processes would be without any setting for it. */
  @Test
  void anOpenClusterHasNothingOfASecureOne() {
    for (Container container : ComposeFile.readOpen().containers()) {
      assertThat(container.environment().entrySet())
          .filteredOn(setting -> setting.getValue().startsWith("/etc/tallyring"))
          .isEmpty();
      assertThat(String.valueOf(container.ready())).doesNotStartWith("https");
    }
  }
}
