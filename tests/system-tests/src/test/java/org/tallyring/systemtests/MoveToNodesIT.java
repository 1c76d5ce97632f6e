package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.systemtests.cluster.GeneratedCluster.TIMEOUT;

import com.google.common.collect.Lists;
import com.google.common.io.MoreFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.cluster.GeneratedCluster;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Tier;

/**
 * Moves a cluster of separate processes to three nodes, by the steps in docs/guides/roles.md.
 * {@link PowerLossIT} uses the same settings to adopt the data of a standalone.
 */
@Tag(Tier.SOAK)
final class MoveToNodesIT {

  @RegisterExtension static final Processes processes = new Processes();

  @Test
  void countsEventIdsAndTokensStay() throws IOException {
    GeneratedCluster roles = new GeneratedCluster(processes, "roles", "--shards=1", "--bookies=2");
    List<TallyProcess> servers =
        List.of(
            roles.start("zookeeper", "zookeeper-1"),
            roles.start("bookie", "bookie-1"),
            roles.start("bookie", "bookie-2"),
            roles.start("shard-server", "shard-1"),
            roles.start("aggregator", "aggregator-1"));
    servers.forEach(server -> server.awaitOutput("is ready", TIMEOUT));
    String[] increment = {"oak-desk", "--delta=42", "--event-id=e1"};
    assertThat(roles.awaitHealthy(1))
        .contains(
            "no: ZooKeeper needs its vote", "no: writes need its bookie", "no: no other shard");
    assertThat(roles.tally(1).run("record", increment).stdout()).startsWith("recorded");

    GeneratedCluster nodes =
        new GeneratedCluster(processes, "nodes", "--nodes=127.0.0.1,127.0.0.2,127.0.0.3");
    Path security = nodes.securityFiles().path();
    Lists.reverse(servers).forEach(TallyProcess::terminate);
    MoreFiles.deleteRecursively(security);
    Files.move(roles.securityFiles().path(), security);
    GeneratedCluster.init("certificate", security.toString(), "--hosts=127.0.0.2,127.0.0.3");
    Path data = roles.directory().resolve("data");
    for (int node = 1; node <= 3; node++) {
      List<String> settings =
          new ArrayList<>(List.of("zookeeper.seed-dir = " + data.resolve("zookeeper-1")));
      if (node <= 2) {
        settings.add("bookie.id = bookie-" + node);
        settings.add("bookie.data-dir = " + data.resolve("bookie-" + node));
      }
      Files.write(
          nodes.directory().resolve("node-" + node + ".conf"), settings, StandardOpenOption.APPEND);
    }
    nodes.startNodes(1, 2, 3);

    assertThat(nodes.awaitHealthy(3))
        .containsPattern("(?m)(^node-\\d +up .*yes\n){3}")
        .doesNotContain("bookie-");
    assertThat(nodes.tally(3).run("record", increment).stdout()).startsWith("already recorded");
    assertThat(nodes.tally(3).run("count", "oak-desk", "--output=tsv").stdout())
        .isEqualTo("oak-desk\t42\n");
  }
}
