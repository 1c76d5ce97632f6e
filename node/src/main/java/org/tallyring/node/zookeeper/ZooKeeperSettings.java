package org.tallyring.node.zookeeper;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Configures a ZooKeeper server; see {@link EnsembleZooKeeper#start}.
 *
 * @param seedDir the data to start with if {@code dataDir} is empty
 * @param host the listen address for clients
 * @param quorumHost the listen address for the other servers; empty for a single server
 * @param peers the ensemble; fewer than two for a single server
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
