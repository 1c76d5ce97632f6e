package org.tallyring.cli.config;

import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.HostPort;
import org.tallyring.node.zookeeper.QuorumTls;
import org.tallyring.node.zookeeper.ZooKeeperPeer;

/**
 * The configuration of a ZooKeeper server.
 *
 * @param dataDir the directory of its transaction log and snapshots
 * @param seedDir the data to start with if that directory is empty
 * @param listen the address of all its ports, in place of the host and its entry in {@code servers}
 * @param tick its tick time; a session lasts at least 2 ticks, and its expiry is detected up to 1
 *     tick late
 * @param id its id in {@code servers}
 * @param servers all members of its ensemble; empty for a single server
 * @param metricsPort 0 disables the metrics endpoint
 * @param tls null for plaintext
 * @param quorumTls whether the members of the ensemble use TLS with each other
 */
public record ZooKeeperConfig(
    Path dataDir,
    Optional<Path> seedDir,
    String host,
    Optional<String> listen,
    int port,
    Duration tick,
    int id,
    List<ZooKeeperPeer> servers,
    String metricsHost,
    int metricsPort,
    @Nullable StorageTls tls,
    QuorumTls quorumTls) {

  private static final Setting<Path> DATA_DIR =
      Setting.directory("zookeeper.data-dir", "data/zookeeper");
  private static final Setting<Optional<Path>> SEED_DIR = Setting.file("zookeeper.seed-dir");
  private static final Setting<String> HOST = Setting.host("zookeeper.host", "127.0.0.1");
  private static final Setting<Optional<String>> LISTEN = Setting.listen("zookeeper.listen");
  private static final Setting<Integer> PORT = Setting.port("zookeeper.port", 7090);
  private static final Setting<Integer> TICK_MILLIS =
      Setting.integer("zookeeper.tick-millis", 200, 100, 60_000);
  static final Setting<Integer> ID = Setting.integer("zookeeper.id", 1, 1, PeerText.MAX_ID);
  static final Setting<List<ZooKeeperPeer>> SERVERS =
      new Setting<>("zookeeper.servers", "", PeerText::parseAll);

  private static final Setting<String> METRICS_HOST = Setting.host("metrics.host", "127.0.0.1");
  private static final Setting<Integer> METRICS_PORT =
      Setting.integer("metrics.port", 0, 0, 65_535);

  private static final Setting<QuorumTls> QUORUM_TLS =
      Setting.choice("tls.servers", QuorumTls.PLAIN);

  static final List<Setting<?>> SETTINGS =
      StorageTls.with(
          List.of(
              DATA_DIR,
              SEED_DIR,
              HOST,
              LISTEN,
              PORT,
              TICK_MILLIS,
              ID,
              SERVERS,
              METRICS_HOST,
              METRICS_PORT,
              QUORUM_TLS));

  /**
   * Reads and validates the configuration.
   *
   * @throws org.tallyring.cli.console.CliException if it is unreadable or invalid
   */
  public static ZooKeeperConfig read(ConfigSources sources) {
    return Configuration.read(sources, SETTINGS, ZooKeeperConfig::of);
  }

  static ZooKeeperConfig of(Configuration settings) {
    ZooKeeperConfig config =
        new ZooKeeperConfig(
            settings.get(DATA_DIR),
            settings.get(SEED_DIR),
            settings.get(HOST),
            settings.get(LISTEN),
            settings.get(PORT),
            Duration.ofMillis(settings.get(TICK_MILLIS)),
            settings.get(ID),
            settings.get(SERVERS),
            settings.get(METRICS_HOST),
            settings.get(METRICS_PORT),
            StorageTls.ofServer(settings),
            settings.get(QUORUM_TLS));
    if (settings.areValid(PORT, ID, SERVERS)) {
      config.validateEnsemble(settings);
    }
    if (config.tls == null && config.quorumTls != QuorumTls.PLAIN) {
      settings.reject(QUORUM_TLS, config.quorumTls, "with tls.cert, tls.key and tls.ca");
    }
    return config;
  }

  /** Whether all its ports require a certificate. */
  public boolean isSecured() {
    return StorageTls.isRequired(tls) && (servers.size() < 2 || quorumTls == QuorumTls.REQUIRED);
  }

  /** Rejects duplicate ids, port conflicts, and an own id that is not in the ensemble. */
  private void validateEnsemble(Configuration settings) {
    Set<Integer> ids = new HashSet<>();
    Set<HostPort> addresses = new HashSet<>();
    for (ZooKeeperPeer server : servers) {
      if (!ids.add(server.id())) {
        settings.reject(SERVERS, server.id(), "unique server numbers");
      }
      for (int peerPort : List.of(server.quorumPort(), server.electionPort())) {
        HostPort address = new HostPort(server.host(), peerPort);
        if (!addresses.add(address)) {
          settings.reject(SERVERS, address, "unique ports on each host");
        }
        if (server.id() == id && peerPort == port) {
          settings.reject(PORT, port, "a port that is not in " + SERVERS.key());
        }
      }
    }
    if (!servers.isEmpty() && !ids.contains(id)) {
      String listed = ids.stream().sorted().map(String::valueOf).collect(Collectors.joining(", "));
      settings.reject(ID, id, "one of " + listed + ", as in " + SERVERS.key());
    }
  }
}
