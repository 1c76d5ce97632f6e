package org.tallyring.systemtests.cluster;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The ports of a cluster's ZooKeeper servers on 127.0.0.1.
 *
 * @param first the first client port; the other client ports, the quorum ports and the election
 *     ports follow
 * @param servers the number of servers
 */
record EnsemblePorts(int first, int servers) {

  /** The number of ports that each server of an ensemble needs. */
  static final int PER_SERVER = 3;

  /** The process names of the servers. */
  List<String> names() {
    return servers == 1
        ? List.of("zookeeper")
        : numbers().mapToObj(number -> "zookeeper-" + number).toList();
  }

  IntStream numbers() {
    return IntStream.rangeClosed(1, servers);
  }

  int clientPort(int number) {
    return first + number - 1;
  }

  int quorumPort(int number) {
    return clientPort(number) + servers;
  }

  int electionPort(int number) {
    return quorumPort(number) + servers;
  }

  /** The host name that a server advertises to its peers. */
  static String host(int number) {
    return "zookeeper-" + number + ".test";
  }

  /** The advertised host names, which the certificates must cover. */
  List<String> hosts() {
    return numbers().mapToObj(EnsemblePorts::host).toList();
  }

  /** The value of {@code zookeeper.servers}. */
  String peers() {
    return numbers()
        .mapToObj(number ->
            number + "@" + host(number) + ":" + quorumPort(number) + ":" + electionPort(number))
        .collect(Collectors.joining(","));
  }

  /** The client ports, starting with the server that the given shard prefers. */
  List<Integer> clientPortsFrom(int shard) {
    List<Integer> ports = new ArrayList<>(numbers().mapToObj(this::clientPort).toList());
    Collections.rotate(ports, -((shard - 1) % servers));
    return List.copyOf(ports);
  }

  String connectString() {
    return numbers()
        .mapToObj(number -> "127.0.0.1:" + clientPort(number))
        .collect(Collectors.joining(","));
  }
}
