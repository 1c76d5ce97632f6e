package org.tallyring.shardserver.shard;

import java.time.Duration;
import org.tallyring.shardserver.controller.ControllerSettings;
import org.tallyring.shardserver.coordination.ReplicaSetting;
import org.tallyring.shardserver.ownership.term.RangeSettings;

/**
 * The settings of a shard apart from its transport and its security.
 *
 * @param shardId unique in the cluster, and stable across restarts
 * @param weight its share of ranges relative to other shards
 * @param zone its failure zone; may be empty
 * @param loops the number of event loops; 0 for one per core
 * @param failureTimeout how long a shard may not respond before its peers suspect it; zero if the
 *     whole cluster runs in this process, which needs no heartbeats
 * @param maxFormat the storage format at which it holds the cluster
 * @param replicas the {@link ReplicaSetting} to which it raises the cluster
 */
public record MemberSettings(
    String shardId,
    int weight,
    String zone,
    int loops,
    RangeSettings ranges,
    ControllerSettings controller,
    Duration failureTimeout,
    int maxFormat,
    int replicas) {

  public boolean isSingleProcess() {
    return failureTimeout.isZero();
  }
}
