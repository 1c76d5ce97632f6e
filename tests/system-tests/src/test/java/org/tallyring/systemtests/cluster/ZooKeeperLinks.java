package org.tallyring.systemtests.cluster;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.tallyring.systemtests.proxy.Link;

/**
 * Proxies the connections within a ZooKeeper ensemble, so that a server can be partitioned from its
 * peers while its clients still reach it. A single server has no links.
 *
 * <p>Servers advertise host names. Each resolves its own name to 127.0.0.1, and its peers to a
 * loopback address reserved for it, where links listen on the peers' ports.
 */
public final class ZooKeeperLinks implements AutoCloseable {

  /** Server {@code n} uses 127.0.0.(30 + n). Lower addresses belong to the shards. */
  private static final int FIRST_ADDRESS = 30;

  private record PeerLink(int from, int to, Link link) {}

  private final EnsemblePorts ports;
  private final List<PeerLink> links = new ArrayList<>();

  ZooKeeperLinks(EnsemblePorts ports) {
    this.ports = ports;
    for (int from = 1; from <= ports.servers(); from++) {
      for (int to = 1; to <= ports.servers(); to++) {
        if (from != to) {
          links.add(new PeerLink(from, to, Link.to(address(from), ports.quorumPort(to))));
          links.add(new PeerLink(from, to, Link.to(address(from), ports.electionPort(to))));
        }
      }
    }
  }

  private static InetAddress address(int number) {
    try {
      return InetAddress.getByAddress(new byte[] {127, 0, 0, (byte) (FIRST_ADDRESS + number)});
    } catch (UnknownHostException e) {
      throw new IllegalArgumentException("number: " + number + " (expected: a small one)", e);
    }
  }

  /** The addresses to which a server resolves each host name, including its own. */
  Map<String, String> addressesFor(int number) {
    Map<String, String> addresses = new LinkedHashMap<>();
    ports
        .numbers()
        .forEach(other ->
            addresses.put(
                EnsemblePorts.host(other),
                other == number ? "127.0.0.1" : address(number).getHostAddress()));
    return addresses;
  }

  /**
   * Partitions a server from its peers, in both directions.
   *
   * @param name the process name, such as {@code zookeeper-2}
   */
  public void cutOff(String name) {
    int number = ports.names().indexOf(name) + 1;
    links.stream()
        .filter(peer -> peer.from() == number || peer.to() == number)
        .forEach(peer -> peer.link().cut());
  }

  void heal() {
    links.forEach(peer -> peer.link().heal());
  }

  @Override
  public void close() {
    links.forEach(peer -> peer.link().close());
  }
}
