package org.tallyring.cli.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class NodeConfigTest {

  private static ConfigSources flags(String settings) {
    return new ConfigSources(null, List.of(settings.split(" ")), Map.of());
  }

  @Test
  void derivesTheConfigurationOfEachRole() {
    String tls = "tls.cert=c tls.key=k tls.ca=a ";
    NodeConfig node =
        NodeConfig.read(
            flags(
                tls
                    + "node.id=n node.host=h node.port=8000 node.zone=z node.data-dir=d zookeeper.id=1"));

    assertThat(node.voter())
        .contains(
            ZooKeeperConfig.read(
                flags(
                    tls
                        + "zookeeper.host=h zookeeper.port=8020 zookeeper.data-dir=d/zookeeper"
                        + " tls.servers=required")));
    assertThat(node.bookie())
        .isEqualTo(
            BookieConfig.read(
                flags(
                    tls
                        + "bookie.id=n bookie.host=h bookie.port=8200 bookie.zone=z"
                        + " bookie.data-dir=d/bookie")));
    assertThat(node.shard())
        .isEqualTo(
            ShardConfig.read(
                flags(
                    tls
                        + "shard.id=n shard.host=h shard.port=8001 shard.zone=z"
                        + " history.cache-dir=d tls.storage=true")));
    assertThat(node.aggregator())
        .isEqualTo(
            AggregatorRoleConfig.read(
                flags(tls + "aggregator.host=h aggregator.port=8000 aggregator.seeds=h:8001")));
  }

  @Test
  void theListenAddressAppliesToEveryRoleAndIsNotAdvertised() {
    NodeConfig node = NodeConfig.read(flags("node.host=h node.listen=10.0.0.1 zookeeper.id=1"));

    assertThat(node.shard().listen()).contains("10.0.0.1");
    assertThat(node.bookie().listen()).contains("10.0.0.1");
    assertThat(node.voter().orElseThrow().listen()).contains("10.0.0.1");
    assertThat(node.aggregator().host()).isEqualTo("10.0.0.1");
    assertThat(List.of(node.shard().host(), node.bookie().host())).containsOnly("h");
  }

  @ParameterizedTest
  @CsvSource({
    "auth.callers=f, true",
    "node.id=n, false",
    "auth.callers=f tls.optional=true, false",
    "auth.callers=f tls.servers=optional, false",
  })
  void aNodeIsSecuredOnlyIfEveryPortIs(String settings, boolean secured) {
    String voter =
        "tls.cert=c tls.key=k tls.ca=a zookeeper.id=1 zookeeper.servers=1@a:1:2,2@b:1:2 ";

    assertThat(NodeConfig.read(flags(voter + settings)).isSecured()).isEqualTo(secured);
  }

  @Test
  void aSettingOfARoleOverridesThatOfTheNode() {
    NodeConfig node =
        NodeConfig.read(
            new ConfigSources(null, List.of("bookie.id=local"), Map.of("TALLY_NODE_ID", "n")));

    assertThat(node.bookie().id()).isEqualTo("local");
    assertThat(node.shard().id()).isEqualTo("n");
    assertThat(node.voter()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "node.port=65400, node.port:",
    "metrics.port=9000, metrics.port:",
    "zookeeper.connect=, zookeeper.connect:",
    "zookeeper.servers=1@h:1:2, zookeeper.id:",
    "tls.cert=c tls.key=k tls.ca=a tls.storage=false, tls.storage:"
  })
  void reportsAnInvalidSettingOnce(String settings, String error) {
    assertThatThrownBy(() -> NodeConfig.read(flags(settings))).message().containsOnlyOnce(error);
  }
}
