package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.tallyring.testkit.Waits.TIMEOUT;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.cluster.DebianHosts;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Tier;

/** Runs the commands of docs/guides/cluster.md on machines whose own names resolve to loopback. */
@Tag(Tier.CLUSTERS)
final class DebianHostsIT {

  private static final List<String> MACHINES = List.of("admin", "host1", "host2", "host3");

  @RegisterExtension static final Processes processes = new Processes();

  /** The guide's first line that starts with the given words, without its comment. */
  private static String command(DebianHosts hosts, String words) throws IOException {
    return Files.readAllLines(BuildPaths.root().resolve("docs/guides/cluster.md")).stream()
        .filter(line -> line.startsWith(words))
        .findFirst()
        .orElseThrow()
        .replaceFirst(" +#.*", "")
        .replace("/srv/shop", hosts.directory().toString());
  }

  /** Copies the node's bundle, as the guide's rsync does, and starts the node. */
  private static TallyProcess startNode(DebianHosts hosts, int number) throws IOException {
    String host = "host" + number;
    hosts.run(
        "admin",
        "cp -RLp %s/bundles/%s/. %s".formatted(hosts.directory(), host, hosts.contentOn(host)));
    return hosts.start(host, command(hosts, "tally node").replace("node-1", "node-" + number));
  }

  @Test
  void theClusterOfTheGuideForms() throws IOException {
    try (DebianHosts hosts = new DebianHosts(processes, MACHINES)) {
      hosts.run("admin", command(hosts, "tally init cluster") + " --ranges 4");
      List<TallyProcess> nodes =
          List.of(startNode(hosts, 1), startNode(hosts, 2), startNode(hosts, 3));

      for (TallyProcess node : nodes) {
        node.awaitOutput("is ready: https://" + node.name() + ":7070", TIMEOUT.multipliedBy(3));
        assertThat(hosts.contentOn(node.name()).resolve("security/ca.key")).doesNotExist();
      }
      String login = command(hosts, "export TALLY_SERVER") + "\n";
      String status = login + command(hosts, "tally status");
      await().until(() -> hosts.start("admin", status).awaitExit(TIMEOUT) == 0);
      assertThat(
              hosts.run(
                  "admin",
                  login + "tally record lamp; tally count lamp --server host3:7070 --output tsv"))
          .endsWith("lamp\t1\n");
    }
  }

  @Test
  void anUnsecuredNodeStaysOnLoopbackAndSaysWhyItWaits() throws IOException {
    try (DebianHosts hosts = new DebianHosts(processes, MACHINES)) {
      hosts.run("admin", command(hosts, "tally init cluster") + " --no-secure");
      TallyProcess node = startNode(hosts, 1);

      await()
          .untilAsserted(() ->
              assertThat(node.stderr())
                  .contains(
                      "host1 resolves to 127.0.1.1",
                      "set node.listen = 0.0.0.0",
                      "cannot reach voter 2 at host2:7200 (Connection refused), voter 3 at host3:7200"));
      await()
          .untilAsserted(() ->
              assertThat(hosts.run("host1", "ss --no-header --listening --tcp --numeric").lines())
                  .hasSize(3)
                  .allMatch(socket -> socket.contains("127.0.1.1")));
    }
  }
}
