package org.tallyring.cli.init;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.tallyring.connection.HostPort;

final class ClusterLayoutTest {

  private static final List<String> THREE = List.of("a", "b", "c");

  private static List<PlannedProcess> layout(
      List<String> hosts, int zookeepers, int bookies, int shards, int aggregators) {
    return ClusterLayout.of(
        new ClusterSpec(
            hosts,
            HostZones.NONE,
            7070,
            zookeepers,
            bookies,
            shards,
            aggregators,
            Path.of("/var/lib/tallyring"),
            null,
            null,
            Map.of(),
            Map.of()));
  }

  private static List<String> addresses(List<PlannedProcess> processes, String role) {
    return processes.stream()
        .filter(process -> process.role().equals(role))
        .map(process -> process.address().toString())
        .toList();
  }

  @Test
  void portsOnOneHostAreDistinct() {
    List<PlannedProcess> processes = layout(List.of("127.0.0.1"), 7, 10, 19, 9);

    List<Object> ports =
        processes.stream()
            .flatMap(process -> process.settings().entrySet().stream())
            .filter(setting -> setting.getKey().endsWith(".port"))
            .<Object>map(setting -> setting.getValue())
            .toList();
    Stream<Object> ensemblePorts =
        Stream.of(String.valueOf(processes.get(0).settings().get("zookeeper.servers")).split(", "))
            .map(peer -> peer.split(":"))
            .flatMap(peer -> Stream.of(Integer.valueOf(peer[1]), Integer.valueOf(peer[2])));

    assertThat(ports).hasSize(2 * 7 + 2 * 10 + 2 * 19 + 9);
    assertThat(Stream.concat(ports.stream(), ensemblePorts)).hasSize(95).doesNotHaveDuplicates();
  }

  @Test
  void derivesPortsFromTheBasePort() {
    List<PlannedProcess> processes = layout(THREE, 3, 3, 4, 2);

    assertThat(addresses(processes, "aggregator")).containsExactly("a:7070", "b:7070");
    assertThat(addresses(processes, "shard-server"))
        .containsExactly("a:7071", "b:7072", "c:7073", "a:7074");
    assertThat(addresses(processes, "zookeeper")).containsExactly("a:7090", "b:7090", "c:7090");
  }

  @Test
  void listsProcessesInDependencyOrder() {
    assertThat(layout(THREE, 1, 2, 2, 1))
        .extracting(PlannedProcess::name)
        .containsExactly(
            "zookeeper-1", "bookie-1", "bookie-2", "shard-1", "shard-2", "aggregator-1");
  }

  @Test
  void usesTheHostAsTheBookieZone() {
    assertThat(layout(List.of("a", "b"), 1, 4, 1, 1))
        .filteredOn(process -> process.role().equals("bookie"))
        .extracting(process -> process.settings().get("bookie.zone"))
        .containsExactly("a", "b", "a", "b");
  }

  @Test
  void manyShardsFitOnManyHosts() {
    List<String> hosts = IntStream.rangeClosed(1, 100).mapToObj(i -> "10.0.0." + i).toList();

    assertThat(layout(hosts, 5, 99, 99, 99))
        .filteredOn(process -> process.name().equals("shard-99"))
        .extracting(PlannedProcess::address)
        .containsExactly(new HostPort("10.0.0.99", 7169));
  }
}
