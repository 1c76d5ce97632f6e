package org.tallyring.cli.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.cli.console.CliException;
import org.tallyring.node.zookeeper.ZooKeeperPeer;

final class ZooKeeperConfigTest {

  private static final String THREE =
      "zookeeper.servers = 1@zk1:7190:7191, 2@zk2:7190:7191,3@[::1]:7190:7191\n";

  @Test
  void defaultsToASingleServer() {
    ZooKeeperConfig config = zookeeper("zookeeper.port = 2181");

    assertThat(config.port()).isEqualTo(2181);
    assertThat(config.servers()).isEmpty();
  }

  @Test
  void parsesTheEnsembleAndTheOwnId() {
    ZooKeeperConfig config = zookeeper(THREE + "zookeeper.id = 3");

    assertThat(config.id()).isEqualTo(3);
    assertThat(config.servers())
        .containsExactly(
            new ZooKeeperPeer(1, "zk1", 7190, 7191),
            new ZooKeeperPeer(2, "zk2", 7190, 7191),
            new ZooKeeperPeer(3, "::1", 7190, 7191));
  }

  @Test
  void rejectsAnIdThatIsNotInTheEnsemble() {
    assertThatThrownBy(() -> zookeeper(THREE + "zookeeper.id = 4"))
        .isInstanceOf(CliException.class)
        .hasMessage(
            "zookeeper.id: 4 (expected: one of 1, 2, 3, as in zookeeper.servers) from --set");
  }

  @Test
  void rejectsDuplicateIdsAndPorts() {
    assertThatThrownBy(() -> zookeeper("zookeeper.servers = 1@a:1:2, 1@b:1:2"))
        .hasMessage("zookeeper.servers: 1 (expected: unique server numbers) from --set");
    assertThatThrownBy(() -> zookeeper("zookeeper.servers = 1@a:1:2, 2@a:2:3"))
        .hasMessage("zookeeper.servers: a:2 (expected: unique ports on each host) from --set");
    assertThatThrownBy(() -> zookeeper("zookeeper.servers = 1@a:1:1"))
        .hasMessage("zookeeper.servers: a:1 (expected: unique ports on each host) from --set");
    assertThatThrownBy(() -> zookeeper(THREE + "zookeeper.port = 7191"))
        .hasMessage(
            "zookeeper.port: 7191 (expected: a port that is not in zookeeper.servers) from --set");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "zk1:7190:7191",
        "0@zk1:7190:7191",
        "256@zk1:7190:7191",
        "1@zk1:7190",
        "1@:7190:7191",
        "1@zk1:0:7191",
        "1@zk1:7190:65536",
        "1@z k:7190:7191",
        "1@zk1:7190:7191,",
        "1=zk1:7190:7191",
      })
  void rejectsAMalformedServerList(String text) {
    assertThatThrownBy(() -> zookeeper("zookeeper.servers = " + text))
        .isInstanceOf(CliException.class)
        .hasMessageStartingWith("zookeeper.servers: ")
        .hasMessageContaining("(expected: NUMBER@HOST:QUORUM-PORT:ELECTION-PORT");
  }

  private static ZooKeeperConfig zookeeper(String text) {
    return ZooKeeperConfig.read(new ConfigSources(null, text.lines().toList(), Map.of()));
  }
}
