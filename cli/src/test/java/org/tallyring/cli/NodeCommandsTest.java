package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.cli.config.NodeFile;
import org.tallyring.cli.console.ExitCode;
import org.tallyring.cli.security.SecurityDirectory;

/** Tests the commands that configure, add and remove nodes. */
final class NodeCommandsTest {

  @TempDir Path directory;

  private Shell.Outcome run(String line) {
    return new Shell()
        .run(
            Stream.of(line.split(" "))
                .map(word -> word.replace("DIR", directory.toString()))
                .toArray(String[]::new));
  }

  private NodeFile node(int number) {
    return NodeFile.read(directory.resolve("node-" + number + ".conf"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {"a,b,c,d|4|3", "a,b,c,d,e,f|6|5", "a,b,c,d,e --zookeepers 3|5|3"})
  void theFirstNodesVote(String options, int nodes, int voters) {
    assertThat(run("init cluster DIR --no-secure --nodes " + options).err()).isEmpty();

    IntStream.rangeClosed(1, nodes)
        .forEach(i -> {
          assertThat(node(i).isVoter()).isEqualTo(i <= voters);
          assertThat(run("node --config DIR/node-" + i + ".conf").err()).isEmpty();
        });
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "cluster DIR --nodes a,b|at least three hosts",
        "cluster DIR --nodes a,b,a|--nodes: a,b,a",
        "cluster DIR --nodes a,b,A|each host once",
        "cluster DIR --nodes localhost,127.0.0.1,127.0.0.2|each host once",
        "cluster DIR --nodes a,b,c --shards 3|--nodes cannot be used with --shards",
        "cluster DIR --nodes a,b,c --zookeepers 5|--zookeepers: 5",
        "cluster DIR --ranges 3|a power of two",
        "cluster DIR --ranges 8 --from-standalone DIR|cannot be used with --ranges",
        "node DIR --host d|tally init cluster --nodes"
      })
  void badInputWritesNothing(String arguments, String message) {
    Shell.Outcome outcome = run("init " + arguments);

    assertThat(outcome.exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
    assertThat(outcome.err()).contains(message);
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void aLoopbackClusterRejectsARemoteNodeByName() {
    run("init cluster DIR --nodes 127.0.0.1,127.0.0.2,127.0.0.3");

    assertThat(run("init node DIR --host d").err()).contains("--host: d (expected: a loopback");
  }

  @Test
  void aFurtherNodeEqualsOneThatWasPlannedFromTheStart() throws IOException {
    run("init cluster DIR --nodes a,b,c,d --port 8000 --ranges 16 --journal-retention 7d");
    Map<String, String> planned = new HashMap<>(node(4).settings());
    planned.put("node.host", "e");
    Files.delete(directory.resolve("node-4.conf"));

    assertThat(run("init node DIR --host b").err()).contains("each host once");
    assertThat(run("init node DIR --host e").err()).isEmpty();

    assertThat(node(4).settings())
        .isEqualTo(planned)
        .containsEntry("cluster.ranges", "16")
        .containsEntry("metrics.max-metrics", "200");
    assertThat(new SecurityDirectory(directory.resolve("security")).hosts()).contains("a", "e");
  }

  @ParameterizedTest
  @CsvSource({"zookeeper.id=1, a running ZooKeeper voter", "node.zone=north, Start or add a node"})
  void aNodeThatTheClusterNeedsIsNotDrained(String setting, String message) throws IOException {
    Files.writeString(directory.resolve("node.conf"), "node.id=bookie-1\nnode.host=a\n" + setting);
    try (FakeCluster cluster = FakeCluster.start()) {
      Shell.Outcome outcome = run("node remove DIR/node.conf --server " + cluster.address());

      assertThat(outcome.exitCode()).isEqualTo(ExitCode.FAILED);
      assertThat(outcome.err()).contains(message);
      assertThat(cluster.placementCalls()).isEmpty();
    }
  }

  @Test
  void anUnknownNodeMayBeRemovedAlready() throws IOException {
    Files.writeString(directory.resolve("node.conf"), "node.id=n\nnode.host=a");
    try (FakeCluster cluster = FakeCluster.start()) {
      Shell.Outcome outcome = run("node remove DIR/node.conf --server " + cluster.address());

      assertThat(outcome.exitCode()).isEqualTo(ExitCode.FAILED);
      assertThat(outcome.err()).contains("n is not in the cluster", "removed already");
      assertThat(cluster.placementCalls()).isEmpty();
    }
  }

  @Test
  void aNodeIsNotRemovedThroughItself() throws IOException {
    try (FakeCluster cluster = FakeCluster.start()) {
      Files.writeString(
          directory.resolve("node.conf"),
          "node.id=n\nnode.host=" + cluster.address().replace(":", "\nnode.port="));

      assertThat(run("node remove DIR/node.conf --server " + cluster.address()).err())
          .contains("a node other than n");
    }
  }

  @Test
  void aDeadNodeCanGoOnlyOnceItsLedgersAreReplicated() throws IOException {
    Files.writeString(directory.resolve("node.conf"), "node.id=n\nnode.host=a\nbookie.id=bookie-2");
    try (FakeCluster cluster = FakeCluster.start()) {
      String command = "node remove DIR/node.conf --server " + cluster.address();
      cluster.ledgersToCopy = 1_000;
      Shell.Outcome early = run(command + " --timeout 1ms");
      assertThat(early.exitCode()).isEqualTo(ExitCode.FAILED);
      assertThat(early.out()).isEmpty();

      cluster.ledgersToCopy = 0;
      assertThat(run(command).out()).isEqualTo("n is removed; its machine can go\n");
      assertThat(cluster.placementCalls()).containsOnly("remove bookie-2");
    }
  }
}
