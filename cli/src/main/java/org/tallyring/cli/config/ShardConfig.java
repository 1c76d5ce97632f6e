package org.tallyring.cli.config;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.tallyring.rpc.overload.ServerLimits;
import org.tallyring.shardserver.coordination.ReplicaSetting;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.shardserver.journal.HistoryCacheSettings;
import org.tallyring.shardserver.server.ShardServerSettings;
import org.tallyring.topology.range.RangeTable;

/**
 * The configuration of a shard server.
 *
 * @param id its identity in the cluster
 * @param host the address that it advertises
 * @param listen the address that it serves gRPC on, if that is not the host
 * @param weight its share of the ranges, relative to the other shards
 * @param zone its failure zone; may be empty
 * @param ranges the number of ranges; used only by the shard that creates the cluster, and fixed
 *     from then on
 * @param replicas the most replicas of an entry; it raises the cluster, but never lowers it
 * @param sessionTimeout the ZooKeeper session timeout
 * @param failureTimeout how long a shard may not respond before its peers suspect it
 * @param standbys whether the shard keeps standbys of other shards' ranges
 * @param maxFormat the storage format at which it holds the cluster
 * @param journalRollBytes the size above which a journal segment is closed
 * @param journalSnapshotBytes the amount of journal that triggers a snapshot
 * @param journalRetention the minimum time to retain journal entries that snapshots cover
 * @param engineLoops the number of event loops that own ranges; 0 for one per core
 * @param inFlightBytes the limit on bytes that are accepted but not yet durable
 * @param expectedMembers the number of shards that the controller waits for, at most for {@code
 *     rejoinGrace}, before it assigns the ranges of a new cluster
 * @param rejoinGrace how long a newly started controller waits for a missing shard
 * @param movesAtOnce the limit on concurrent range moves between live shards
 * @param drainTimeout the time allowed for handing off ranges at shutdown; 0 skips the drain
 * @param metricsHost the listen address for {@code /metrics} and {@code /healthz}
 * @param metricsPort 0 disables these endpoints
 * @param maxExportedMetrics the cap on metrics with their own Prometheus series; 0 for none
 * @param zookeeperLogin the ZooKeeper credentials; null to connect anonymously
 * @param storageTls the TLS files for connections to ZooKeeper and bookies; null for plaintext
 */
public record ShardConfig(
    String id,
    String host,
    Optional<String> listen,
    int port,
    int weight,
    String zone,
    String clusterName,
    int ranges,
    int replicas,
    ConnectString zookeeper,
    Duration sessionTimeout,
    Duration failureTimeout,
    boolean standbys,
    int maxFormat,
    long journalRollBytes,
    long journalSnapshotBytes,
    Duration journalRetention,
    long historyHeadBytes,
    HistoryCacheSettings historyCache,
    int engineLoops,
    long inFlightBytes,
    int expectedMembers,
    Duration rejoinGrace,
    int movesAtOnce,
    long copyBytesPerSecond,
    Duration drainTimeout,
    String metricsHost,
    int metricsPort,
    int maxExportedMetrics,
    SecurityConfig security,
    ServerLimits limits,
    @Nullable String zookeeperLogin,
    @Nullable StorageTls storageTls) {

  private static final long MIB = 1L << 20;

  private static final Setting<String> ID = Setting.name("shard.id", "shard-1");
  private static final Setting<String> HOST = Setting.host("shard.host", "127.0.0.1");
  private static final Setting<Optional<String>> LISTEN = Setting.listen("shard.listen");
  private static final Setting<Integer> PORT = Setting.port("shard.port", 7071);
  private static final Setting<Integer> WEIGHT = Setting.integer("shard.weight", 1, 1, 100);
  private static final Setting<String> ZONE = Setting.text("shard.zone", "");
  private static final Setting<String> CLUSTER_NAME = Setting.name("cluster.name", "main");
  private static final Setting<Integer> RANGES =
      Setting.powerOfTwo("cluster.ranges", RangeTable.DEFAULT_RANGE_COUNT, 4_096);
  private static final Setting<Integer> REPLICAS =
      Setting.integer(
          "cluster.replicas",
          ReplicaSetting.DEFAULT,
          ReplicaSetting.DEFAULT,
          ReplicaSetting.RAISED);
  private static final Setting<Duration> SESSION_TIMEOUT =
      Setting.duration("zookeeper.session-timeout", Duration.ofSeconds(6), Duration.ofSeconds(1));

  private static final Setting<Duration> FAILURE_TIMEOUT =
      Setting.duration("shard.failure-timeout", Duration.ofMillis(600), Duration.ofMillis(100));

  private static final Setting<Boolean> STANDBYS = Setting.flag("shard.standbys", true);

  private static final Setting<Integer> MAX_FORMAT =
      Setting.integer("storage.max-format", 0, 0, StorageFormat.LATEST);

  /** Far too small for production, but lets short tests roll segments and take snapshots. */
  private static final long MIN_JOURNAL_BYTES = 16 << 10;

  private static final Setting<Long> ROLL_BYTES =
      Setting.bytes("journal.roll-bytes", 64 * MIB, MIN_JOURNAL_BYTES);
  private static final Setting<Long> SNAPSHOT_BYTES =
      Setting.bytes("journal.snapshot-bytes", 64 * MIB, MIN_JOURNAL_BYTES);
  private static final Setting<Duration> RETENTION =
      Setting.duration("journal.retention", Duration.ZERO, Duration.ZERO);

  private static final Setting<Long> HEAD_BYTES = Setting.bytes("history.head-bytes", 0, 0);
  private static final Setting<Optional<Path>> CACHE_DIR = Setting.file("history.cache-dir");
  private static final Setting<Long> CACHE_BYTES =
      Setting.bytes("history.cache-bytes", HistoryCacheSettings.DEFAULT.maxBytes(), 0);
  private static final Setting<Integer> ENGINE_LOOPS = Setting.integer("engine.loops", 0, 0, 1_024);
  private static final Setting<Long> IN_FLIGHT_BYTES =
      Setting.bytes("limits.in-flight-bytes", 64 * MIB, MIB);
  private static final Setting<Integer> EXPECTED_MEMBERS =
      Setting.integer("controller.expected-members", 1, 1, 1_000);
  private static final Setting<Duration> REJOIN_GRACE =
      Setting.duration("controller.rejoin-grace", Duration.ofSeconds(5), Duration.ZERO);
  private static final Setting<Integer> MOVES_AT_ONCE =
      Setting.integer("controller.moves-at-once", 8, 1, 16_384);
  private static final Setting<Long> COPY_RATE =
      Setting.bytes(
          "controller.copy-bytes-per-second",
          ShardServerSettings.DEFAULT_COPY_BYTES_PER_SECOND,
          MIB);
  private static final Setting<Duration> DRAIN_TIMEOUT =
      Setting.duration("shutdown.drain-timeout", Duration.ofSeconds(30), Duration.ZERO);
  private static final Setting<String> METRICS_HOST = Setting.host("metrics.host", "127.0.0.1");
  private static final Setting<Integer> METRICS_PORT =
      Setting.integer("metrics.port", 0, 0, 65_535);
  private static final Setting<Integer> MAX_METRICS =
      Setting.integer("metrics.max-metrics", 0, 0, 1_000_000);

  static final List<Setting<?>> SETTINGS =
      SecurityConfig.with(
          List.of(
              ID,
              HOST,
              LISTEN,
              PORT,
              WEIGHT,
              ZONE,
              FAILURE_TIMEOUT,
              STANDBYS,
              MAX_FORMAT,
              CLUSTER_NAME,
              RANGES,
              REPLICAS,
              ConnectString.SETTING,
              SESSION_TIMEOUT,
              ROLL_BYTES,
              SNAPSHOT_BYTES,
              RETENTION,
              HEAD_BYTES,
              CACHE_DIR,
              CACHE_BYTES,
              ENGINE_LOOPS,
              IN_FLIGHT_BYTES,
              EXPECTED_MEMBERS,
              REJOIN_GRACE,
              MOVES_AT_ONCE,
              COPY_RATE,
              DRAIN_TIMEOUT,
              METRICS_HOST,
              METRICS_PORT,
              MAX_METRICS,
              SecurityConfig.AUDIT,
              LoginFile.SETTING,
              StorageTls.SHARD_ENABLED));

  /**
   * Reads and validates the configuration.
   *
   * @throws org.tallyring.cli.console.CliException if it is unreadable or invalid
   */
  public static ShardConfig read(ConfigSources sources) {
    return Configuration.read(sources, SETTINGS, ShardConfig::of);
  }

  static ShardConfig of(Configuration settings) {
    return new ShardConfig(
        settings.get(ID),
        settings.get(HOST),
        settings.get(LISTEN),
        settings.get(PORT),
        settings.get(WEIGHT),
        settings.get(ZONE),
        settings.get(CLUSTER_NAME),
        settings.get(RANGES),
        replicas(settings),
        settings.get(ConnectString.SETTING),
        settings.get(SESSION_TIMEOUT),
        settings.get(FAILURE_TIMEOUT),
        settings.get(STANDBYS),
        maxFormat(settings),
        settings.get(ROLL_BYTES),
        settings.get(SNAPSHOT_BYTES),
        settings.get(RETENTION),
        settings.get(HEAD_BYTES),
        historyCache(settings),
        settings.get(ENGINE_LOOPS),
        settings.get(IN_FLIGHT_BYTES),
        settings.get(EXPECTED_MEMBERS),
        settings.get(REJOIN_GRACE),
        settings.get(MOVES_AT_ONCE),
        settings.get(COPY_RATE),
        settings.get(DRAIN_TIMEOUT),
        settings.get(METRICS_HOST),
        settings.get(METRICS_PORT),
        settings.get(MAX_METRICS),
        SecurityConfig.of(settings, settings.get(SecurityConfig.AUDIT)),
        LimitsConfig.of(settings),
        LoginFile.of(settings),
        StorageTls.ofShard(settings));
  }

  private static int replicas(Configuration settings) {
    int replicas = settings.get(REPLICAS);
    if (!ReplicaSetting.isValid(replicas)) {
      settings.reject(REPLICAS, replicas, ReplicaSetting.CHOICES);
    }
    return replicas;
  }

  private static int maxFormat(Configuration settings) {
    int format = settings.get(MAX_FORMAT);
    return format == 0 ? StorageFormat.LATEST : format;
  }

  private static HistoryCacheSettings historyCache(Configuration settings) {
    long bytes = settings.get(CACHE_BYTES);
    return settings
        .get(CACHE_DIR)
        .map(directory -> new HistoryCacheSettings(directory, bytes))
        .orElseGet(() -> HistoryCacheSettings.inDefaultDirectory(bytes));
  }
}
