package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.cli.config.BookieConfig;
import org.tallyring.cli.config.ConfigSources;
import org.tallyring.cli.config.NodeConfig;
import org.tallyring.cli.config.ShardConfig;
import org.tallyring.cli.config.ZooKeeperConfig;
import org.tallyring.cli.console.ExitCode;
import org.tallyring.connection.HostPort;

final class InitZonesTest {

  @TempDir Path directory;

  private final Shell shell = new Shell();

  private Shell.Outcome init(String option, int hosts, String zones) {
    String names =
        IntStream.rangeClosed(1, hosts).mapToObj(i -> "h" + i).collect(Collectors.joining(","));
    return shell.run(
        "init", "cluster", directory.toString(), "--no-secure", option, names, "--zones", zones);
  }

  private ConfigSources file(String name) {
    return new ConfigSources(directory.resolve(name + ".conf"), List.of(), Map.of());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a,b,c             | h1 h2 h3       |
          a,a,a,b,b,b,c,c,c | h1 h2 h4 h5 h7 |
          a,a,b,c,d,e       | h1 h3 h4 h5 h6 |
          a,a,a,b,c         | h1 h4 h5       |
          a,b,b             | h1 h2 h3       | b
          a,a,a,b,b,b       | h1 h2 h3 h4 h5 | a
          """)
  void votersAreSpreadOverTheZones(String zones, String voters, @Nullable String indispensable) {
    List<String> zoneOfNode = List.of(zones.split(","));
    Shell.Outcome outcome = init("--nodes", zoneOfNode.size(), zones);

    assertThat(outcome.exitCode()).as(outcome.err()).isEqualTo(ExitCode.DONE);
    List<String> voting = new ArrayList<>();
    for (int i = 0; i < zoneOfNode.size(); i++) {
      NodeConfig node = NodeConfig.read(file("node-" + (i + 1)));
      assertThat(List.of(node.shard().zone(), node.bookie().zone()))
          .containsOnly(zoneOfNode.get(i));
      assertThat(node.shard().zookeeper().servers())
          .extracting(HostPort::host)
          .containsExactly(voters.split(" "));
      node.voter()
          .ifPresent(voter -> {
            assertThat(voter.servers().get(voter.id() - 1).host()).isEqualTo(voter.host());
            voting.add(voter.host());
          });
    }
    assertThat(voting).containsExactly(voters.split(" "));
    if (indispensable == null) {
      assertThat(outcome.err()).isEmpty();
    } else {
      assertThat(outcome.err()).contains("zone " + indispensable + " has most of the ZooKeeper");
    }
  }

  @Test
  void separateProcessesAreSpreadOverTheZones() {
    assertThat(init("--hosts", 6, "a,a,b,b,c,c").err()).isEmpty();

    assertThat(Stream.of(1, 2, 3).map(i -> ZooKeeperConfig.read(file("zookeeper-" + i)).host()))
        .containsExactly("h1", "h3", "h5");
    assertThat(Stream.of(1, 2, 3).map(i -> BookieConfig.read(file("bookie-" + i)).zone()))
        .containsExactly("a", "b", "c");
    assertThat(Stream.of(1, 2, 3).map(i -> ShardConfig.read(file("shard-" + i)).zone()))
        .containsExactly("a", "b", "c");
  }

  @Test
  void aFurtherNodeGetsItsZoneOrAWarning() {
    init("--nodes", 3, "a,b,c");

    assertThat(shell.run("init", "node", directory.toString(), "--host=h4", "--zone=a").err())
        .isEmpty();
    assertThat(NodeConfig.read(file("node-4")).bookie().zone()).isEqualTo("a");
    assertThat(shell.run("init", "node", directory.toString(), "--host=h5").err())
        .contains("node-5 has no zone, unlike node-4");
  }

  @ParameterizedTest
  @ValueSource(strings = {"a,b", "a,b,c,d", "a,,c", "a,b,c d"})
  void invalidZonesWriteNothing(String zones) {
    Shell.Outcome outcome = init("--nodes", 3, zones);

    assertThat(outcome.exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
    assertThat(outcome.err()).startsWith("tally: --zones: ");
    assertThat(directory).isEmptyDirectory();
  }
}
