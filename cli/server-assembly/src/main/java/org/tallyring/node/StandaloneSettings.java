package org.tallyring.node;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import org.tallyring.rpc.authentication.ServerSecurity;

/**
 * Configures a {@link StandaloneCluster}.
 *
 * @param data the data directory
 * @param shards the number of shards, 1 to {@value #MAX_SHARDS}
 * @param ranges the number of ranges of a new cluster: a power of two, 1 to {@value #MAX_RANGES};
 *     an existing cluster keeps its own
 * @param address where the aggregator and the shards listen
 * @param port the aggregator's port; shard i listens on {@code port + i}, ZooKeeper on {@code port
 *     + 20}
 * @param journalRetention the minimum time for which journal data is retained after a snapshot
 *     covers it
 * @param reserveBytes the free disk space that increments cannot use; 0 for automatic
 * @param sites the allowed CORS origins, such as {@code https://shop.example}
 * @param maxExportedMetrics the cap on metrics with their own Prometheus series; 0 for none
 * @param security the TLS and authentication settings of all servers
 */
public record StandaloneSettings(
    Path data,
    int shards,
    int ranges,
    StandaloneAddress address,
    int port,
    Duration journalRetention,
    long reserveBytes,
    Set<String> sites,
    int maxExportedMetrics,
    ServerSecurity security) {

  /** The shards' ports must fit between the aggregator's and ZooKeeper's. */
  public static final int MAX_SHARDS = 16;

  /** More ranges are not useful on one machine. */
  public static final int MAX_RANGES = 4_096;

  private static final int MIN_DEFAULT_RANGES = 8;

  /** ZooKeeper's port minus the aggregator's. */
  public static final int ZOOKEEPER_PORT_OFFSET = 20;

  public StandaloneSettings {
    if (shards < 1 || shards > MAX_SHARDS) {
      throw new IllegalArgumentException(
          "shards: " + shards + " (expected: 1.." + MAX_SHARDS + ")");
    }
    if (!isRangeCount(ranges)) {
      throw new IllegalArgumentException(
          "ranges: " + ranges + " (expected: a power of two, 1.." + MAX_RANGES + ")");
    }
    if (port < 1 || port > 65_535 - ZOOKEEPER_PORT_OFFSET) {
      throw new IllegalArgumentException(
          "port: " + port + " (expected: 1.." + (65_535 - ZOOKEEPER_PORT_OFFSET) + ")");
    }
    sites = Set.copyOf(sites);
  }

  /** Creates settings without TLS or authentication. */
  public StandaloneSettings(
      Path data, int shards, int ranges, int port, Duration journalRetention, Set<String> sites) {
    this(
        data,
        shards,
        ranges,
        StandaloneAddress.LOOPBACK,
        port,
        journalRetention,
        0,
        sites,
        0,
        ServerSecurity.NONE);
  }

  /** Creates settings without TLS, authentication or CORS origins. */
  public StandaloneSettings(
      Path data, int shards, int ranges, int port, Duration journalRetention) {
    this(data, shards, ranges, port, journalRetention, Set.of());
  }

  /**
   * Returns the default number of ranges: a power of two with at least one per core, to use all
   * cores, and at least 8, to balance the shards. More only add overhead, because writes and
   * queries are processed per range.
   */
  public static int usualRanges(int processors) {
    int ranges = MIN_DEFAULT_RANGES;
    while (ranges < processors && ranges < MAX_RANGES) {
      ranges *= 2;
    }
    return ranges;
  }

  /** Returns whether a number of ranges is valid for a standalone cluster. */
  public static boolean isRangeCount(int ranges) {
    return ranges >= 1 && ranges <= MAX_RANGES && Integer.bitCount(ranges) == 1;
  }
}
