package org.tallyring.cli.config;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.tallyring.connection.HostPort;
import org.tallyring.node.zookeeper.QuorumTls;

/**
 * The configuration of a node: that of its roles, with defaults derived from {@code node.*}.
 *
 * @param voter empty unless {@code zookeeper.id} is set
 */
public record NodeConfig(
    String id,
    Path dataDir,
    Optional<ZooKeeperConfig> voter,
    BookieConfig bookie,
    ShardConfig shard,
    AggregatorRoleConfig aggregator) {

  private static final Map<String, Integer> PORT_OFFSETS =
      Map.of("aggregator", 0, "shard", 1, "zookeeper", 20, "bookie", 200);

  private static final Setting<String> ID = Setting.name("node.id", "node-1");
  private static final Setting<String> HOST = Setting.host("node.host", "127.0.0.1");
  private static final Setting<Optional<String>> LISTEN = Setting.listen("node.listen");
  private static final Setting<Integer> PORT = Setting.integer("node.port", 7070, 1, 65_335);
  private static final Setting<String> ZONE = Setting.text("node.zone", "");
  private static final Setting<Path> DATA_DIR = Setting.directory("node.data-dir", "data/node-1");

  static final List<Setting<?>> OWN_SETTINGS = List.of(ID, HOST, LISTEN, PORT, ZONE, DATA_DIR);

  /** There is no metrics port, because the aggregator reports on the whole node. */
  private static final List<Setting<?>> SETTINGS =
      Stream.of(
              OWN_SETTINGS,
              ZooKeeperConfig.SETTINGS,
              BookieConfig.SETTINGS,
              ShardConfig.SETTINGS,
              AggregatorRoleConfig.SETTINGS)
          .flatMap(List::stream)
          .filter(setting -> !Set.of("metrics.host", "metrics.port").contains(setting.key()))
          .toList();

  /**
   * Reads and validates the configuration.
   *
   * @throws org.tallyring.cli.console.CliException if it is unreadable or invalid
   */
  public static NodeConfig read(ConfigSources sources) {
    return Configuration.read(sources, SETTINGS, NodeConfig::of);
  }

  /** Whether all its ports require TLS and authenticate their clients. */
  public boolean isSecured() {
    return shard.security().isSecured()
        && StorageTls.isRequired(bookie.tls())
        && voter.map(ZooKeeperConfig::isSecured).orElse(true);
  }

  private static NodeConfig of(Configuration settings) {
    Optional<String> listen = settings.get(LISTEN);
    // An aggregator advertises nothing, so its host is its listen address.
    for (String key :
        List.of("aggregator.host", "shard.listen", "bookie.listen", "zookeeper.listen")) {
      listen.ifPresent(address -> settings.setDefault(key, address));
    }
    PORT_OFFSETS.forEach((role, offset) -> {
      settings.setDefault(role + ".host", settings.get(HOST));
      settings.setDefault(role + ".port", settings.get(PORT) + offset);
    });
    for (String role : List.of("shard", "bookie")) {
      settings.setDefault(role + ".id", settings.get(ID));
      settings.setDefault(role + ".zone", settings.get(ZONE));
    }
    Path data = settings.get(DATA_DIR);
    settings.setDefault("zookeeper.data-dir", data.resolve("zookeeper"));
    settings.setDefault("bookie.data-dir", data.resolve("bookie"));
    settings.setDefault("history.cache-dir", data);
    if (settings.get(SecurityConfig.CERTIFICATE).isPresent()) {
      settings.setDefault("tls.servers", QuorumTls.REQUIRED);
      settings.setDefault("tls.storage", true);
      if (!settings.get(StorageTls.SHARD_ENABLED)) {
        settings.reject(StorageTls.SHARD_ENABLED, false, "true on a node with tls.cert");
      }
    }
    boolean votes = settings.isSet(ZooKeeperConfig.ID);
    if (!votes && !settings.get(ZooKeeperConfig.SERVERS).isEmpty()) {
      settings.reject(ZooKeeperConfig.ID, "none", "this voter's number in zookeeper.servers");
    }
    ShardConfig shard = ShardConfig.of(settings);
    settings.setDefault("aggregator.seeds", new HostPort(shard.host(), shard.port()));
    return new NodeConfig(
        settings.get(ID),
        data,
        votes ? Optional.of(ZooKeeperConfig.of(settings)) : Optional.empty(),
        BookieConfig.of(settings),
        shard,
        AggregatorRoleConfig.of(settings));
  }
}
