package org.tallyring.cli.config;

import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.tallyring.console.connection.HostPort;
import org.tallyring.standalone.QuorumTls;
import org.tallyring.standalone.ZooKeeperPeer;

/**
 * A ZooKeeper server.
 *
 * @param dataDir where it keeps its log and snapshots
 * @param host where it listens
 * @param port the port there
 * @param tick its unit of time; sessions live at least 2 of them, and their end is noticed up to
 *     one late
 * @param id which of the servers it is
 * @param servers all servers of its ensemble; empty if it is alone
 * @param metricsHost where it shows its metrics
 * @param metricsPort the port there; 0 for nowhere
 * @param tls with what it encrypts; null for nothing
 * @param between whether the servers of its ensemble encrypt among themselves
 */
public record ZooKeeperConfig(
    Path dataDir,
    String host,
    int port,
    Duration tick,
    int id,
    List<ZooKeeperPeer> servers,
    String metricsHost,
    int metricsPort,
    @Nullable StorageTls tls,
    QuorumTls between) {

  private static final Setting<Path> DATA_DIR =
      Setting.directory("zookeeper.data-dir", "data/zookeeper");
  private static final Setting<String> HOST = Setting.host("zookeeper.host", "127.0.0.1");
  private static final Setting<Integer> PORT = Setting.port("zookeeper.port", 7090);
  private static final Setting<Integer> TICK_MILLIS =
      Setting.integer("zookeeper.tick-millis", 200, 100, 60_000);
  private static final Setting<Integer> ID =
      Setting.integer("zookeeper.id", 1, 1, PeerText.MOST_ID);
  private static final Setting<List<ZooKeeperPeer>> SERVERS =
      new Setting<>("zookeeper.servers", "", PeerText::parseAll);

  private static final Setting<String> METRICS_HOST = Setting.host("metrics.host", "127.0.0.1");
  private static final Setting<Integer> METRICS_PORT =
      Setting.integer("metrics.port", 0, 0, 65_535);

  private static final Setting<QuorumTls> BETWEEN = Setting.choice("tls.servers", QuorumTls.PLAIN);

  static final List<Setting<?>> SETTINGS =
      StorageTls.with(
          List.of(
              DATA_DIR, HOST, PORT, TICK_MILLIS, ID, SERVERS, METRICS_HOST, METRICS_PORT, BETWEEN));

  /**
   * Reads it.
   *
   * @throws org.tallyring.console.failure.CliException if it cannot be read, or something is wrong
   */
  public static ZooKeeperConfig read(ConfigSources sources) {
    return Configuration.read(sources, SETTINGS, ZooKeeperConfig::of);
  }

  private static ZooKeeperConfig of(Configuration given) {
    ZooKeeperConfig config =
        new ZooKeeperConfig(
            given.get(DATA_DIR),
            given.get(HOST),
            given.get(PORT),
            Duration.ofMillis(given.get(TICK_MILLIS)),
            given.get(ID),
            given.get(SERVERS),
            given.get(METRICS_HOST),
            given.get(METRICS_PORT),
            StorageTls.ofServer(given),
            given.get(BETWEEN));
    if (given.areRight(PORT, ID, SERVERS)) {
      config.compare(given);
    }
    if (config.tls == null && config.between != QuorumTls.PLAIN) {
      given.reject(BETWEEN, config.between, "with tls.cert, tls.key and tls.ca");
    }
    return config;
  }

  /** Refuses what is right by itself and does not go together. */
  private void compare(Configuration given) {
    Set<Integer> ids = new HashSet<>();
    Set<HostPort> addresses = new HashSet<>();
    for (ZooKeeperPeer server : servers) {
      if (!ids.add(server.id())) {
        given.reject(SERVERS, server.id(), "unique server numbers");
      }
      for (int taken : List.of(server.quorumPort(), server.electionPort())) {
        HostPort address = new HostPort(server.host(), taken);
        if (!addresses.add(address)) {
          given.reject(SERVERS, address, "unique ports on each host");
        }
        if (server.id() == id && taken == port) {
          given.reject(PORT, port, "a port that is not in " + SERVERS.key());
        }
      }
    }
    if (!servers.isEmpty() && !ids.contains(id)) {
      String listed = ids.stream().sorted().map(String::valueOf).collect(Collectors.joining(", "));
      given.reject(ID, id, "one of " + listed + ", as in " + SERVERS.key());
    }
  }
}
