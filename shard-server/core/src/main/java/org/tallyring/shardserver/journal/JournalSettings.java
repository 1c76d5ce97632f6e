package org.tallyring.shardserver.journal;

import static com.google.common.base.Preconditions.checkArgument;

import java.time.Duration;

/**
 * The journal configuration of a cluster.
 *
 * @param cluster the cluster's name, written to every ledger so that two clusters can share bookies
 * @param zooKeeper the ZooKeeper connect string for BookKeeper metadata
 * @param zooKeeperSessionTimeout the session timeout of the metadata client
 * @param singleMachine whether one replica suffices when the cluster has only one bookie
 * @param rollBytes the size at which a segment is rolled
 * @param retention the minimum time to retain an ended segment, even if snapshots cover it
 * @param historyCache the local cache of history files
 */
public record JournalSettings(
    String cluster,
    String zooKeeper,
    Duration zooKeeperSessionTimeout,
    boolean singleMachine,
    long rollBytes,
    Duration retention,
    HistoryCacheSettings historyCache) {

  /** How long a bookie may take to acknowledge before it counts as failed; whole seconds. */
  public static final Duration APPEND_TIMEOUT = Duration.ofSeconds(5);

  /** The maximum entry size. A bookie accepts about 5 MiB. */
  public static final int MAX_ENTRY_BYTES = 1 << 20;

  private static final Duration MAX_RETENTION = Duration.ofDays(36_500);

  public JournalSettings {
    checkArgument(!cluster.isEmpty(), "cluster: '' (expected: a name)");
    checkArgument(!zooKeeper.isEmpty(), "zooKeeper: '' (expected: host:port[,host:port...])");
    checkArgument(
        zooKeeperSessionTimeout.toMillis() > 0,
        "zooKeeperSessionTimeout: " + zooKeeperSessionTimeout + " (expected: positive)");
    checkArgument(rollBytes > 0, "rollBytes: " + rollBytes + " (expected: positive)");
    checkArgument(
        !retention.isNegative() && retention.compareTo(MAX_RETENTION) <= 0,
        "retention: " + retention + " (expected: 0 to " + MAX_RETENTION.toDays() + " days)");
  }

  /**
   * The defaults: 10 s session timeout, at least two replicas, 64 MiB segments, no extra retention.
   */
  public static JournalSettings defaults(String cluster, String zooKeeper) {
    return new JournalSettings(
        cluster,
        zooKeeper,
        Duration.ofSeconds(10),
        false,
        64L << 20,
        Duration.ZERO,
        HistoryCacheSettings.DEFAULT);
  }

  public JournalSettings withSingleMachine(boolean allowed) {
    return new JournalSettings(
        cluster, zooKeeper, zooKeeperSessionTimeout, allowed, rollBytes, retention, historyCache);
  }

  public JournalSettings withRollBytes(long bytes) {
    return new JournalSettings(
        cluster, zooKeeper, zooKeeperSessionTimeout, singleMachine, bytes, retention, historyCache);
  }

  public JournalSettings withZooKeeperSessionTimeout(Duration timeout) {
    return new JournalSettings(
        cluster, zooKeeper, timeout, singleMachine, rollBytes, retention, historyCache);
  }

  public JournalSettings withRetention(Duration duration) {
    return new JournalSettings(
        cluster,
        zooKeeper,
        zooKeeperSessionTimeout,
        singleMachine,
        rollBytes,
        duration,
        historyCache);
  }

  public JournalSettings withHistoryCache(HistoryCacheSettings cache) {
    return new JournalSettings(
        cluster, zooKeeper, zooKeeperSessionTimeout, singleMachine, rollBytes, retention, cache);
  }
}
