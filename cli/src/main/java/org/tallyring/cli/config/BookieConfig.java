package org.tallyring.cli.config;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.console.connection.HostPort;

/**
 * A bookie.
 *
 * @param id who it is, whatever its address: data is found by it
 * @param host where it listens, and what it tells others to connect to
 * @param port the port there
 * @param zone its failure zone; may be empty
 * @param dataDir where it keeps journal and ledgers
 * @param zookeeper the ZooKeeper servers
 * @param sessionTimeout after how long without a sign of life ZooKeeper takes it for dead
 * @param metricsHost where it shows its metrics
 * @param metricsPort the port there; 0 for nowhere
 * @param tls with what it encrypts; null for nothing
 */
public record BookieConfig(
    String id,
    String host,
    int port,
    String zone,
    Path dataDir,
    List<HostPort> zookeeper,
    Duration sessionTimeout,
    String metricsHost,
    int metricsPort,
    @Nullable StorageTls tls) {

  private static final Setting<String> ID = Setting.name("bookie.id", "bookie-1");
  private static final Setting<String> HOST = Setting.host("bookie.host", "127.0.0.1");
  private static final Setting<Integer> PORT = Setting.port("bookie.port", 3181);
  private static final Setting<String> ZONE = Setting.text("bookie.zone", "");
  private static final Setting<Path> DATA_DIR =
      Setting.directory("bookie.data-dir", "data/bookie-1");
  private static final Setting<List<HostPort>> ZOOKEEPER =
      Setting.addresses("zookeeper.connect", "127.0.0.1:7090");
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
              PORT,
              ZONE,
              DATA_DIR,
              ZOOKEEPER,
              SESSION_TIMEOUT,
              METRICS_HOST,
              METRICS_PORT));

  /**
   * Reads it.
   *
   * @throws org.tallyring.console.failure.CliException if it cannot be read, or something is wrong
   */
  public static BookieConfig read(ConfigSources sources) {
    return Configuration.read(sources, SETTINGS, BookieConfig::of);
  }

  private static BookieConfig of(Configuration given) {
    return new BookieConfig(
        given.get(ID),
        given.get(HOST),
        given.get(PORT),
        given.get(ZONE),
        given.get(DATA_DIR),
        given.get(ZOOKEEPER),
        given.get(SESSION_TIMEOUT),
        given.get(METRICS_HOST),
        given.get(METRICS_PORT),
        StorageTls.ofServer(given));
  }
}
