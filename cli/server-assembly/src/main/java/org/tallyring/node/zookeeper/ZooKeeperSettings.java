package org.tallyring.node.zookeeper;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Configures a ZooKeeper server.
 *
 * @param dataDir holds the snapshots and the transaction log; may come from a single server
 * @param seedDir the data to start with if {@code dataDir} is empty
 * @param host the listen address for clients
 * @param quorumHost the listen address for the other servers; empty for a single server
 * @param port the client port
 * @param tickMillis ZooKeeper's tickTime, as for {@link LocalZooKeeper}
 * @param id this server's id among the peers
 * @param peers the ensemble, including this server; fewer than two for a single server
 * @param clientTls the TLS mode of the client port
 * @param quorumTls the TLS mode between the servers; TLS requires a client port that supports it
 */
public record ZooKeeperSettings(
    Path dataDir,
    Optional<Path> seedDir,
    String host,
    Optional<String> quorumHost,
    int port,
    int tickMillis,
    int id,
    List<ZooKeeperPeer> peers,
    ZooKeeperPort clientTls,
    QuorumTls quorumTls) {}
