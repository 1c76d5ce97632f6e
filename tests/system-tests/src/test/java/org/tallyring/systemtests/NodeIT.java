package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.tallyring.testkit.Waits.TIMEOUT;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.systemtests.driver.Scrape;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.Ports;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Tier;

/** Starts and stops two nodes, of which the first is the only voter. */
@Tag(Tier.CLUSTERS)
final class NodeIT {

  @RegisterExtension static final Processes processes = new Processes();

  private final int base = Ports.base(2, 3, 4, 5, 22, 202, 204);

  private String address(int node) {
    return "127.0.0.1:" + (base + 2 * node);
  }

  private TallyProcess start(int node, String... settings) {
    String id = "node-" + node;
    List<String> arguments = new ArrayList<>(List.of("node"));
    Stream.concat(
            Stream.of(settings),
            Stream.of(
                "node.id=" + id,
                "node.data-dir=" + id,
                "node.port=" + (base + 2 * node),
                "zookeeper.connect=127.0.0.1:" + (base + 22) + "/shop"))
        .forEach(setting -> arguments.add("--set=" + setting));
    return processes.start(
        id, List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"), arguments);
  }

  private static void awaitReady(TallyProcess... nodes) {
    for (TallyProcess node : nodes) {
      node.awaitOutput(node.name() + " is ready", TIMEOUT.multipliedBy(3));
    }
  }

  @Test
  void nodesStartInAnyOrderAndStopTogetherOrWithoutAQuorum() {
    TallyProcess second = start(2, "cluster.ranges=4");
    await().ignoreExceptions().until(() -> Scrape.status(address(2), "/livez") == 200);
    assertThat(Scrape.status(address(2), "/readyz")).isEqualTo(503);
    assertThat(second.stderr()).doesNotContain("WARN");
    TallyProcess first = start(1, "cluster.ranges=4", "zookeeper.id=1");
    awaitReady(first, second);
    await().until(() -> Scrape.status(address(2), "/readyz") == 200);
    assertThat(new Tally(processes, address(1)).run("record", "k", "--delta", "7").exitCode())
        .isZero();

    first.sendSigterm();
    assertThat(second.terminate()).isZero();
    assertThat(first.awaitExit(TIMEOUT)).isZero();

    first = start(1, "zookeeper.id=1");
    second = start(2, "cluster.ranges=8");
    awaitReady(first, second);
    assertThat(first.stderr()).doesNotContain("is ignored");
    assertThat(second.stderr()).contains("cluster.ranges = 8 is ignored");
    assertThat(new Tally(processes, address(2)).run("count", "k", "--output", "tsv").lastLine())
        .isEqualTo("k\t7");

    assertThat(first.terminate()).isZero();
    assertThat(first.stderr()).contains("handing off its ranges");
    try (ClusterApi api = new ClusterApi(address(2))) {
      await()
          .until(() ->
              api.get("/healthz")
                  .body()
                  .path("warning")
                  .asText()
                  .contains("the bookie is disconnected"));
    }
    assertThat(second.terminate()).isZero();
  }
}
