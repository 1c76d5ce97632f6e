package org.tallyring.node.zookeeper;

/**
 * The id and address of one server of a ZooKeeper ensemble.
 *
 * @param id the server id, 1 to 255
 * @param host the address at which the other servers reach it; an IPv6 address has no brackets
 * @param quorumPort the port to which followers connect while it leads
 * @param electionPort the port for leader election
 */
public record ZooKeeperPeer(int id, String host, int quorumPort, int electionPort) {

  /** Formats the address for a {@code server.N} property. */
  String address() {
    String bracketed = host.contains(":") ? "[" + host + "]" : host;
    return bracketed + ":" + quorumPort + ":" + electionPort;
  }
}
