package org.tallyring.shardserver.server;

import java.time.Duration;
import org.tallyring.rpc.authentication.ServerSecurity;
import org.tallyring.rpc.overload.ServerLimits;
import org.tallyring.shardserver.controller.ControllerSettings;
import org.tallyring.shardserver.coordination.ReplicaSetting;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.shardserver.ownership.term.RangeSettings;
import org.tallyring.shardserver.shard.MemberSettings;

/**
 * The settings of one shard.
 *
 * @param cluster the cluster's name
 * @param shardId unique in the cluster, and stable across restarts
 * @param host the advertised address
 * @param listen the bind address
 * @param port 0 for any free port
 * @param weight its share of ranges relative to other shards
 * @param zone its failure zone; may be empty
 * @param loops the number of event loops; 0 for one per core
 * @param ranges the settings for its ranges
 * @param expectedMembers how many shards a new cluster waits for, within the grace period, before
 *     it assigns ranges
 * @param rejoinGrace how long after startup the controller waits for missing shards
 * @param movesAtOnce the maximum number of concurrent range moves between live shards
 * @param copyBytesPerSecond the rate at which the controller adds replicas to stored data
 * @param failureTimeout how long a shard may not respond before its peers suspect it; zero if the
 *     whole cluster runs in this process, which needs no heartbeats
 * @param security TLS and authentication
 * @param limits limits on concurrent work
 * @param maxExportedMetrics the cap on metrics with their own Prometheus series; 0 for none
 * @param maxFormat the storage format at which it holds the cluster
 * @param replicas the {@link ReplicaSetting} to which it raises the cluster
 */
public record ShardServerSettings(
    String cluster,
    String shardId,
    String host,
    String listen,
    int port,
    int weight,
    String zone,
    int loops,
    RangeSettings ranges,
    int expectedMembers,
    Duration rejoinGrace,
    int movesAtOnce,
    long copyBytesPerSecond,
    Duration failureTimeout,
    ServerSecurity security,
    ServerLimits limits,
    int maxExportedMetrics,
    int maxFormat,
    int replicas,
    NodeRoles node) {

  /**
   * The storage servers in a shard's process, which stop with it.
   *
   * @param voterId the id of the ZooKeeper server; 0 if there is none
   */
  public record NodeRoles(String bookieId, int voterId) {
    /** For a shard that is not part of a node. */
    public static final NodeRoles NONE = new NodeRoles("", 0);
  }

  public static final long DEFAULT_COPY_BYTES_PER_SECOND = 16 << 20;

  /** Settings without failure detection, TLS or authentication, and with the default limits. */
  public ShardServerSettings(
      String cluster,
      String shardId,
      String host,
      int port,
      int weight,
      String zone,
      int loops,
      RangeSettings ranges,
      int expectedMembers,
      Duration rejoinGrace,
      int movesAtOnce) {
    this(
        cluster,
        shardId,
        host,
        /* listen= */ host,
        port,
        weight,
        zone,
        loops,
        ranges,
        expectedMembers,
        rejoinGrace,
        movesAtOnce,
        DEFAULT_COPY_BYTES_PER_SECOND,
        Duration.ZERO,
        ServerSecurity.NONE,
        ServerLimits.DEFAULT,
        0,
        StorageFormat.LATEST,
        ReplicaSetting.DEFAULT,
        NodeRoles.NONE);
  }

  MemberSettings shard() {
    var controller = new ControllerSettings(rejoinGrace, expectedMembers, movesAtOnce);
    return new MemberSettings(
        shardId, weight, zone, loops, ranges, controller, failureTimeout, maxFormat, replicas);
  }
}
