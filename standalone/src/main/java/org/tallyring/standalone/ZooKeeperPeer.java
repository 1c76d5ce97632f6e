package org.tallyring.standalone;

/**
 * One server of a ZooKeeper ensemble, as all of them know it.
 *
 * @param id its number in the ensemble, 1 to 255
 * @param host where the others reach it, and where it listens for them; an IPv6 address without its
 *     brackets
 * @param quorumPort where it takes followers while it leads
 * @param electionPort where it takes votes
 */
public record ZooKeeperPeer(int id, String host, int quorumPort, int electionPort) {

  /** As ZooKeeper's own configuration has it. */
  String address() {
    String written = host.contains(":") ? "[" + host + "]" : host;
    return written + ":" + quorumPort + ":" + electionPort;
  }
}
