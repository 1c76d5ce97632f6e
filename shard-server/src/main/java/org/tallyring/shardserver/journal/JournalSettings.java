package org.tallyring.shardserver.journal;

import static com.google.common.base.Preconditions.checkArgument;

import java.time.Duration;

/**
 * The journal configuration of a cluster.
 *
 * @param cluster the cluster's name, written to every ledger so that two clusters can share bookies
 * @param zooKeeper the ZooKeeper connect string for BookKeeper metadata
 * @param zooKeeperSessionTimeout the session timeout of the metadata client
 * @param appendTimeout how long a bookie may take to acknowledge before it counts as failed; whole
 *     seconds
 * @param singleMachine whether one replica suffices when the cluster has only one bookie
 * @param rollBytes the size at which a segment is rolled
 * @param maxEntryBytes the maximum entry size; a bookie accepts about 5 MiB
 * @param replayChunkBytes the read size of a replay, which buffers two chunks
 * @param retention the minimum time to retain an ended segment, even if snapshots cover it
 * @param historyCache the local cache of history files
 */
public record JournalSettings(
    String cluster,
    String zooKeeper,
    Duration zooKeeperSessionTimeout,
    Duration appendTimeout,
    boolean singleMachine,
    long rollBytes,
    int maxEntryBytes,
    int replayChunkBytes,
    Duration retention,
    HistoryCacheSettings historyCache) {

  private static final int ENTRY_BYTES_LIMIT = 4 << 20;

  private static final Duration MAX_RETENTION = Duration.ofDays(36_500);

  public JournalSettings {
    checkArgument(!cluster.isEmpty(), "cluster: '' (expected: a name)");
    checkArgument(!zooKeeper.isEmpty(), "zooKeeper: '' (expected: host:port[,host:port...])");
    checkArgument(
        zooKeeperSessionTimeout.toMillis() > 0,
        "zooKeeperSessionTimeout: " + zooKeeperSessionTimeout + " (expected: positive)");
    checkArgument(
        appendTimeout.toSeconds() > 0,
        "appendTimeout: " + appendTimeout + " (expected: at least a second)");
    checkArgument(rollBytes > 0, "rollBytes: " + rollBytes + " (expected: positive)");
    checkArgument(
        maxEntryBytes > 0 && maxEntryBytes <= ENTRY_BYTES_LIMIT,
        "maxEntryBytes: " + maxEntryBytes + " (expected: 1 to " + ENTRY_BYTES_LIMIT + ")");
    checkArgument(
        replayChunkBytes > 0, "replayChunkBytes: " + replayChunkBytes + " (expected: positive)");
    checkArgument(
        !retention.isNegative() && retention.compareTo(MAX_RETENTION) <= 0,
        "retention: " + retention + " (expected: 0 to " + MAX_RETENTION.toDays() + " days)");
  }

  /**
   * The defaults: 10 s session timeout, 5 s append timeout, at least two replicas, 64 MiB segments,
   * entries up to 1 MiB, 4 MiB replay chunks, no extra retention.
   */
  public static JournalSettings defaults(String cluster, String zooKeeper) {
    return new JournalSettings(
        cluster,
        zooKeeper,
        Duration.ofSeconds(10),
        Duration.ofSeconds(5),
        false,
        64L << 20,
        1 << 20,
        4 << 20,
        Duration.ZERO,
        HistoryCacheSettings.DEFAULT);
  }

  public JournalSettings withSingleMachine(boolean allowed) {
    return new JournalSettings(
        cluster,
        zooKeeper,
        zooKeeperSessionTimeout,
        appendTimeout,
        allowed,
        rollBytes,
        maxEntryBytes,
        replayChunkBytes,
        retention,
        historyCache);
  }

  public JournalSettings withRollBytes(long bytes) {
    return new JournalSettings(
        cluster,
        zooKeeper,
        zooKeeperSessionTimeout,
        appendTimeout,
        singleMachine,
        bytes,
        maxEntryBytes,
        replayChunkBytes,
        retention,
        historyCache);
  }

  public JournalSettings withZooKeeperSessionTimeout(Duration timeout) {
    return new JournalSettings(
        cluster,
        zooKeeper,
        timeout,
        appendTimeout,
        singleMachine,
        rollBytes,
        maxEntryBytes,
        replayChunkBytes,
        retention,
        historyCache);
  }

  public JournalSettings withRetention(Duration duration) {
    return new JournalSettings(
        cluster,
        zooKeeper,
        zooKeeperSessionTimeout,
        appendTimeout,
        singleMachine,
        rollBytes,
        maxEntryBytes,
        replayChunkBytes,
        duration,
        historyCache);
  }

  public JournalSettings withHistoryCache(HistoryCacheSettings cache) {
    return new JournalSettings(
        cluster,
        zooKeeper,
        zooKeeperSessionTimeout,
        appendTimeout,
        singleMachine,
        rollBytes,
        maxEntryBytes,
        replayChunkBytes,
        retention,
        cache);
  }
}
