package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.cli.config.AggregatorRoleConfig;
import org.tallyring.cli.config.BookieConfig;
import org.tallyring.cli.config.SecurityConfig;
import org.tallyring.cli.config.ShardConfig;
import org.tallyring.cli.config.ZooKeeperConfig;
import org.tallyring.cli.console.ExitCode;
import org.tallyring.connection.HostPort;
import org.tallyring.node.DataDirectory;
import org.tallyring.rpc.overload.ServerLimits;

final class InitClusterTest {

  @TempDir Path directory;

  private final Shell shell = new Shell();

  private List<String> commands(List<String> lines) {
    return lines.stream().filter(line -> line.contains(" --config ")).toList();
  }

  @Test
  void everyPrintedCommandStartsAProcess() {
    Path cluster = directory.resolve("new");
    Shell.Outcome outcome =
        shell.run("init", "cluster", cluster.toString(), "--zookeepers", "3", "--port", "8000");
    assertThat(outcome.exitCode()).as(outcome.err()).isEqualTo(ExitCode.DONE);

    List<String> commands = commands(outcome.outLines());
    assertThat(commands).hasSize(10);
    for (String command : commands) {
      assertThat(command).startsWith("tally ").endsWith(" &");
      String[] words = command.split(" ");
      assertThat(shell.run(words[1], words[2], words[3]).err()).isEmpty();
    }
    assertThat(shell.started.subList(0, 3)).hasOnlyElementsOfType(ZooKeeperConfig.class);
    assertThat(shell.started.subList(3, 6)).hasOnlyElementsOfType(BookieConfig.class);
    assertThat(shell.started.subList(6, 9)).hasOnlyElementsOfType(ShardConfig.class);
    assertThat(shell.started.get(9))
        .isEqualTo(
            new AggregatorRoleConfig(
                "127.0.0.1",
                8000,
                List.of(
                    new HostPort("127.0.0.1", 8001),
                    new HostPort("127.0.0.1", 8002),
                    new HostPort("127.0.0.1", 8003)),
                Set.of(),
                SecurityConfig.NONE,
                ServerLimits.DEFAULT));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--nodes=a,b,c | node | KEYS, WITH ONE HOST DOWN | 16",
        "--hosts=a,b,c --shards=7 | shard-server | KEYS, WITH ONE HOST DOWN | 32",
        "--shards=4 | shard-server | KEYS, WITH ONE SHARD DOWN | 24",
        "--shards=1 | shard-server | KEYS | 8"
      })
  void statesTheHeapAndTheKeysThatTheSurvivorsHold(
      String options, String role, String column, int millions) {
    List<String> command =
        new ArrayList<>(List.of("init", "cluster", directory.toString(), "--no-secure"));
    command.addAll(List.of(options.split(" ")));

    assertThat(shell.run(command.toArray(String[]::new)).out().replaceAll(" +", " "))
        .containsSubsequence(
            "Each " + role + " gets 1 GiB",
            "HEAP " + column + "\n",
            "TALLY_HEAP=1g " + millions + " million",
            "TALLY_HEAP=4g " + 4 * millions + " million",
            " --config ");
  }

  @Test
  void rejectsANonEmptyDirectory() throws IOException {
    Path existing = Files.writeString(directory.resolve("shard-1.conf"), "mine");

    Shell.Outcome outcome = shell.run("init", "cluster", directory.toString());

    assertThat(outcome.exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
    assertThat(outcome.err())
        .isEqualTo("tally: DIR: " + directory + " (expected: a new or empty directory)\n");
    assertThat(directory).isDirectoryContaining(existing::equals);
    assertThat(Files.readString(existing)).isEqualTo("mine");
  }

  @Test
  void printsCommandsByHostAndSavesThemInTheReadme() throws IOException {
    Path cluster = directory.resolve("new");
    Shell.Outcome outcome = shell.run("init", "cluster", cluster.toString(), "--hosts", "a,b,c");

    assertThat(commands(outcome.outLines()))
        .hasSize(12)
        .contains("b     tally shard-server --config " + cluster.resolve("shard-2.conf") + " &");
    assertThat(outcome.out())
        .contains("export TALLY_CA=" + cluster.resolve("security").resolve("ca.pem"))
        .endsWith(Files.readString(cluster.resolve("README")));
    assertThat(Files.readString(cluster.resolve("shard-1.conf")))
        .contains("tls.cert = " + cluster.resolve("security").resolve("server.pem"))
        .contains("auth.callers = " + cluster.resolve("security").resolve("callers"));
    assertThat(Files.readString(cluster.resolve("zookeeper-1.conf")))
        .contains("tls.servers = required");
  }

  @Test
  void aBundleHasTheCurrentFilesOfItsHostAndNoOtherSecret() throws IOException {
    Path cluster = directory.resolve("new");
    shell.run("init", "cluster", cluster.toString(), "--nodes", "a,b,c");
    assertThat(shell.run("init", "node", cluster.toString(), "--host", "d").out())
        .contains("rsync -aL " + cluster + "/bundles/d/ d:" + cluster + "/");
    Path kept = Files.move(cluster, directory.resolve("kept"));

    for (int node = 1; node <= 4; node++) {
      String config = "node-" + node + ".conf";
      Path bundle = kept.resolve("bundles").resolve("abcd".substring(node - 1, node));
      try (Stream<Path> files = Files.walk(bundle)) {
        assertThat(
                files.filter(Files::isRegularFile).map(file -> String.valueOf(file.getFileName())))
            .containsExactlyInAnyOrder(
                config, "server.pem", "server.key", "ca.pem", "callers", "zookeeper.login");
      }
      assertThat(bundle.resolve("security/server.pem"))
          .hasSameTextualContentAs(kept.resolve("security/server.pem"));
      Files.createSymbolicLink(cluster, bundle);
      assertThat(shell.run("node", "--config", cluster.resolve(config).toString()).err()).isEmpty();
      Files.delete(cluster);
    }
    assertThat(shell.started).hasSize(4);
  }

  private Path standaloneData() throws IOException {
    Path data = directory.resolve("standalone");
    Files.createDirectories(data.resolve("bookie"));
    Files.writeString(
        Files.createDirectories(data.resolve("zookeeper/version-2")).resolve("log.1"), "log");
    return data;
  }

  @Test
  void takesOverTheDataAndTheAddressOfAStandalone() throws IOException {
    Path data = standaloneData();
    Path cluster = directory.resolve("new");

    Shell.Outcome outcome =
        shell.run(
            "init",
            "cluster",
            cluster.toString(),
            "--hosts",
            "a,b,c",
            "--no-secure",
            "--journal-retention",
            "7d",
            "--from-standalone",
            data.toString());

    assertThat(outcome.exitCode()).as(outcome.err()).isEqualTo(ExitCode.DONE);
    assertThat(cluster.resolve("bundles/c/zookeeper-seed/version-2/log.1")).hasContent("log");
    assertThat(cluster.resolve("zookeeper-3.conf"))
        .content()
        .contains("zookeeper.seed-dir = " + cluster.resolve("zookeeper-seed"));
    assertThat(cluster.resolve("bookie-1.conf"))
        .content()
        .contains("bookie.id = local", "bookie.data-dir = " + data.resolve("bookie"));
    assertThat(cluster.resolve("shard-2.conf"))
        .content()
        .contains("cluster.name = standalone", "journal.retention = 7d");
    assertThat(cluster.resolve("aggregator-1.conf"))
        .content()
        .contains("aggregator.host = 0.0.0.0");
    assertThat(cluster.resolve("aggregator-3.conf")).content().contains("aggregator.host = c");
  }

  @Test
  void writesNothingForAStandaloneThatIsMissingRunningOrWouldBeExposed() throws IOException {
    Path cluster = directory.resolve("new");
    String[] command = {
      "init",
      "cluster",
      cluster.toString(),
      "--hosts",
      "a,b,c",
      "--from-standalone",
      directory.resolve("standalone").toString()
    };

    assertThat(shell.run(command).err()).contains("has no data of a standalone");
    try (DataDirectory running = DataDirectory.lockExisting(standaloneData())) {
      assertThat(shell.run(command).err())
          .contains(running.root() + " is in use. Stop the standalone first");
    }
    assertThat(shell.run(command).err()).contains("Add --secure");
    assertThat(cluster).doesNotExist();
  }

  @Test
  void aShellReadsThePrintedPathsAsTheyAre() throws Exception {
    Path cluster = directory.resolve("it's $HOME; new");
    List<String> lines =
        new ArrayList<>(
            shell.run("init", "cluster", cluster.toString(), "--nodes", "a,b,c").outLines());
    lines.addAll(shell.run("init", "node", cluster.toString(), "--host", "d").outLines());
    String commands =
        lines.stream()
            .filter(line -> line.matches("(rsync|export|tally node) .*"))
            .map(line -> "printf '%s\\n' " + line.replaceAll(" &$", ""))
            .collect(Collectors.joining("\n"));

    Process sh = new ProcessBuilder("sh", "-c", commands).start();

    assertThat(sh.inputReader().lines().toList())
        .containsSubsequence(
            cluster + "/bundles/a/",
            "a:" + cluster + "/",
            "TALLY_CA=" + cluster + "/security/ca.pem",
            "TALLY_TOKEN_FILE=" + cluster + "/security/admin.token",
            cluster + "/bundles/d/",
            cluster + "/node-4.conf");
  }

  @Test
  void loopbackHostsNeedNoCopy() {
    String nodes = "127.0.0.1,127.0.0.2,127.0.0.3";
    assertThat(shell.run("init", "cluster", directory.toString(), "--nodes", nodes).out())
        .contains("tally node --config " + directory.resolve("node-3.conf"))
        .doesNotContain("rsync", "Copy");
    assertThat(shell.run("init", "node", directory.toString(), "--host", "127.0.0.4").out())
        .contains("tally node --config " + directory.resolve("node-4.conf"))
        .doesNotContain("rsync", "Copy");
  }
}
