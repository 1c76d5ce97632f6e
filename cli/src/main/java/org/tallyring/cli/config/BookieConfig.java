package org.tallyring.cli.config;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of a bookie.
 *
 * @param id its identity, by which its data is located even if its address changes
 * @param host the address that it advertises
 * @param listen the address that it listens on, if that is not the host
 * @param zone its failure zone; may be empty
 * @param dataDir the directory of its journal and ledgers
 * @param reserveBytes the free disk space that increments cannot use; 0 for automatic
 * @param sessionTimeout the ZooKeeper session timeout
 * @param metricsPort 0 disables the metrics endpoint
 * @param tls null for plaintext
 */
public record BookieConfig(
    String id,
    String host,
    Optional<String> listen,
    int port,
    String zone,
    Path dataDir,
    long reserveBytes,
    ConnectString zookeeper,
    Duration sessionTimeout,
    String metricsHost,
    int metricsPort,
    @Nullable StorageTls tls) {

  private static final Setting<String> ID = Setting.name("bookie.id", "bookie-1");
  private static final Setting<String> HOST = Setting.host("bookie.host", "127.0.0.1");
  private static final Setting<Optional<String>> LISTEN = Setting.listen("bookie.listen");
  private static final Setting<Integer> PORT = Setting.port("bookie.port", 3181);
  private static final Setting<String> ZONE = Setting.text("bookie.zone", "");
  private static final Setting<Path> DATA_DIR =
      Setting.directory("bookie.data-dir", "data/bookie-1");
  private static final Setting<Long> RESERVE = Setting.bytes("bookie.reserve-bytes", 0, 0);
  private static final Setting<Duration> SESSION_TIMEOUT =
      Setting.duration("zookeeper.session-timeout", Duration.ofSeconds(10), Duration.ofSeconds(1));

  private static final Setting<String> METRICS_HOST = Setting.host("metrics.host", "127.0.0.1");
  private static final Setting<Integer> METRICS_PORT =
      Setting.integer("metrics.port", 0, 0, 65_535);

  static final List<Setting<?>> SETTINGS =
      StorageTls.with(
          List.of(
              ID,
              HOST,
              LISTEN,
              PORT,
              ZONE,
              DATA_DIR,
              RESERVE,
              ConnectString.SETTING,
              SESSION_TIMEOUT,
              METRICS_HOST,
              METRICS_PORT));

  /**
   * Reads and validates the configuration.
   *
   * @throws org.tallyring.cli.console.CliException if it is unreadable or invalid
   */
  public static BookieConfig read(ConfigSources sources) {
    return Configuration.read(sources, SETTINGS, BookieConfig::of);
  }

  static BookieConfig of(Configuration settings) {
    return new BookieConfig(
        settings.get(ID),
        settings.get(HOST),
        settings.get(LISTEN),
        settings.get(PORT),
        settings.get(ZONE),
        settings.get(DATA_DIR),
        settings.get(RESERVE),
        settings.get(ConnectString.SETTING),
        settings.get(SESSION_TIMEOUT),
        settings.get(METRICS_HOST),
        settings.get(METRICS_PORT),
        StorageTls.ofServer(settings));
  }
}
