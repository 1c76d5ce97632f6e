package org.tallyring.cli.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.console.ExitCode;
import org.tallyring.connection.HostPort;
import org.tallyring.proto.time.DurationText;

final class ConfigFileTest {

  @TempDir Path directory;

  @Test
  void readsValuesAndDefaultsOmittedSettings() throws IOException {
    ShardConfig config =
        shard(
            """
            # a comment
            shard.id = shard-7
            zookeeper.connect = zk1:2181, [::1]:2182
            zookeeper.session-timeout=1500ms
              cluster.ranges : 256
            """);

    assertThat(config.id()).isEqualTo("shard-7");
    assertThat(config.zookeeper().servers())
        .containsExactly(new HostPort("zk1", 2181), new HostPort("::1", 2182));
    assertThat(config.sessionTimeout()).isEqualTo(Duration.ofMillis(1_500));
    assertThat(config.ranges()).isEqualTo(256);
    assertThat(config.port()).isEqualTo(7071);
    assertThat(config.zone()).isEmpty();
    assertThat(config.metricsPort()).as("no metrics unless asked for").isZero();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "zk1:2181, [::1]:2182/apps/tallyring | zk1:2181,[::1]:2182 | /apps/tallyring",
        "http://zk1:2181/ | zk1:2181 | ''",
        "zk1:2181/, zk2:2181/ | zk1:2181,zk2:2181 | ''"
      })
  void aChrootFollowsTheLastZooKeeperServer(String text, String addresses, String chroot)
      throws IOException {
    ConnectString zookeeper = shard("zookeeper.connect = " + text).zookeeper();

    assertThat(zookeeper.addresses()).isEqualTo(addresses);
    assertThat(zookeeper.chroot()).isEqualTo(chroot);
  }

  @Test
  void unknownKeyErrorSuggestsTheNearestKeyOrListsAll() throws IOException {
    ConfigSources misspelt = file("aggregator.prot = 1");
    assertThatThrownBy(() -> AggregatorRoleConfig.read(misspelt))
        .isInstanceOf(CliException.class)
        .hasMessage(
            "aggregator.prot: 1 (expected: a known name, such as aggregator.port) in "
                + misspelt.file())
        .extracting(e -> ((CliException) e).exitCode())
        .isEqualTo(ExitCode.WRONG_USAGE);

    ConfigSources foreign = file("timeout = 1");
    assertThatThrownBy(() -> AggregatorRoleConfig.read(foreign))
        .hasMessage(
            "timeout: 1 (expected: one of aggregator.host, aggregator.port, aggregator.seeds,"
                + " aggregator.sites, audit.file, auth.audience, auth.callers, auth.issuer, auth.jwks,"
                + " auth.peer-token, auth.roles-claim, auth.roles-prefix, auth.subject-claim,"
                + " limits.calls, limits.connections, limits.header-bytes, tls.ca, tls.cert,"
                + " tls.key) in "
                + foreign.file());
  }

  @Test
  void rejectsADuplicateKey() {
    assertThatThrownBy(() -> shard("shard.port = 1\nshard.port = 2"))
        .hasMessageStartingWith("shard.port: 2 (expected: given once) in ");
  }

  @ParameterizedTest
  @CsvSource({
    "shard.id, Shard 1",
    "shard.host, ''",
    "shard.port, 0",
    "shard.port, 65536",
    "shard.port, many",
    "shard.weight, -1",
    "cluster.ranges, 100",
    "cluster.ranges, 0",
    "zookeeper.connect, ''",
    "zookeeper.connect, zk1",
    "zookeeper.connect, zk1:2181/apps/",
    "zookeeper.connect, zk1:2181/../apps",
    "zookeeper.session-timeout, 10",
    "zookeeper.session-timeout, 10ms",
    "journal.roll-bytes, 5",
    "journal.roll-bytes, 64 MiB",
    "engine.loops, -1",
    "metrics.port, -1",
    "metrics.port, 65536",
    "metrics.host, ''",
  })
  void invalidValueErrorNamesTheSetting(String key, String value) {
    assertThatThrownBy(() -> shard(key + " = " + value))
        .isInstanceOf(CliException.class)
        .hasMessageStartingWith(key + ": ")
        .hasMessageContaining("(expected: ");
  }

  @Test
  void rejectsAnUnreadableFile() throws IOException {
    Path absent = directory.resolve("absent.conf");
    assertThatThrownBy(() -> ShardConfig.read(sources(absent)))
        .hasMessageStartingWith("--config: " + absent);

    Path latin = Files.write(directory.resolve("latin.conf"), new byte[] {'#', (byte) 0xE4});
    assertThatThrownBy(() -> ShardConfig.read(sources(latin)))
        .hasMessageContaining("a file in UTF-8");

    Path escape = Files.writeString(directory.resolve("escape.conf"), "shard.zone = \\u00");
    assertThatThrownBy(() -> ShardConfig.read(sources(escape))).isInstanceOf(CliException.class);
  }

  @ParameterizedTest
  @CsvSource({"0s, 0s", "1500ms, 1500ms", "60s, 1m", "90s, 90s", "3600s, 1h", "48h, 2d"})
  void durationsRoundTripInTheirShortestForm(String text, String shortest) {
    Duration span = DurationOption.parse("span", text);

    assertThat(DurationText.format(span)).isEqualTo(shortest);
    assertThat(DurationOption.parse("span", shortest)).isEqualTo(span);
  }

  @ParameterizedTest
  @CsvSource({
    "127.0.0.1:7070, 127.0.0.1:7070",
    "http://127.0.0.1:7070, 127.0.0.1:7070",
    "http://localhost:7070/, localhost:7070",
    "[::1]:80, [::1]:80",
  })
  void parsesAddressesWithOrWithoutAScheme(String text, String address) {
    assertThat(HostPort.parse("--server", text)).hasToString(address);
  }

  @ParameterizedTest
  @CsvSource({
    "localhost",
    "localhost:",
    ":7070",
    "a:0",
    "a:65536",
    "a:b",
    "::1:80",
    "a b:1",
    "a/b:1",
    "[a]:1",
    "''"
  })
  void rejectsAMalformedAddress(String text) {
    assertThatThrownBy(() -> HostPort.parse("--server", text))
        .hasMessage("--server: " + text + " (expected: " + HostPort.RULE + ")");
  }

  private ShardConfig shard(String text) throws IOException {
    return ShardConfig.read(file(text));
  }

  private ConfigSources file(String text) throws IOException {
    return sources(Files.writeString(directory.resolve("role.conf"), text));
  }

  private static ConfigSources sources(Path file) {
    return new ConfigSources(file, List.of(), Map.of());
  }
}
