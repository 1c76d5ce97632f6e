package org.tallyring.aggregator.route;

import com.google.common.collect.ImmutableMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.RangeOwnership;
import org.tallyring.proto.v1.ShardMember;
import org.tallyring.proto.v1.Topology;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;

/**
 * The live shards and the ranges' latest owners at one moment. Immutable.
 *
 * @param topology the message received from the shards
 * @param addresses the address of each live shard, by shard id, in the order of the message
 * @param epochs the epoch of each range's latest owner, by range id
 */
public record TopologySnapshot(
    Topology topology, Map<String, String> addresses, Map<Integer, Long> epochs) {

  /** The value before the first topology arrives. It has no ranges and no shards. */
  public static final TopologySnapshot UNKNOWN = of(Topology.getDefaultInstance());

  public static TopologySnapshot of(Topology topology) {
    return new TopologySnapshot(
        topology,
        topology.getShardsList().stream()
            .collect(
                ImmutableMap.toImmutableMap(
                    ShardMember::getId, ShardMember::getAddress, (a, b) -> b)),
        topology.getRangesList().stream()
            .collect(
                Collectors.toUnmodifiableMap(
                    RangeOwnership::getRangeId, RangeOwnership::getEpoch, Math::max)));
  }

  /** Returns the owners of the ranges that differ from an earlier topology. */
  public Set<String> ownersChangedSince(TopologySnapshot earlier) {
    List<RangeOwnership> before = earlier.topology.getRangesList();
    return topology.getRangesList().stream()
        .filter(range ->
            range.getRangeId() >= before.size() || !range.equals(before.get(range.getRangeId())))
        .map(RangeOwnership::getOwner)
        .collect(Collectors.toSet());
  }

  public boolean isKnown() {
    return rangeCount() > 0;
  }

  /** Returns 0 while the topology is unknown. */
  public int rangeCount() {
    return topology.getRangeCount();
  }

  public boolean isLive(String shardId) {
    return addresses.containsKey(shardId);
  }

  /** Returns the number of ranges without a live owner that can write to them. */
  public long unwritableRanges() {
    return topology.getRangesList().stream()
        .filter(range -> !range.getServing() || range.getUnwritable())
        .count();
  }

  /**
   * Returns the address of the shard that owns a key, or null if no live owner is known. Calling
   * the owner avoids a forwarding hop.
   */
  public @Nullable String ownerAddress(String namespace, byte[] key) {
    if (!isKnown()) {
      return null;
    }
    return ownerAddress(new RangeTable(rangeCount()).rangeOf(new KeyHash(namespace).hash(key)));
  }

  public @Nullable String ownerAddress(int rangeId) {
    return rangeId < topology.getRangesCount()
        ? addresses.get(topology.getRanges(rangeId).getOwner())
        : null;
  }

  /** Returns the fewest replicas of a range's stored data, or null if they are not known. */
  public @Nullable Integer storedReplicas(int rangeId) {
    return rangeId < topology.getRangesCount() && topology.getRanges(rangeId).hasStoredReplicas()
        ? topology.getRanges(rangeId).getStoredReplicas()
        : null;
  }

  /** Returns the epoch of a range's latest owner, or 0 if it has had none. */
  public long epoch(int rangeId) {
    return epochs.getOrDefault(rangeId, 0L);
  }
}
