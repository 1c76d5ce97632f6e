package org.tallyring.client.topology;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.MemberState;
import org.tallyring.proto.v1.RangeOwnership;
import org.tallyring.proto.v1.ShardMember;
import org.tallyring.proto.v1.Topology;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;
import org.tallyring.transport.channel.ReleaseCheck;

/** A complete snapshot of the cluster's topology. Immutable. */
public final class ClusterTopology {

  private final Topology message;
  private final RangeTable rangeTable;
  private final Map<String, String> addresses;

  private ClusterTopology(Topology message, RangeTable rangeTable, Map<String, String> addresses) {
    this.message = message;
    this.rangeTable = rangeTable;
    this.addresses = addresses;
  }

  /**
   * Validates and wraps a topology message.
   *
   * @throws IllegalArgumentException if it is incomplete, or the cluster is too old or uses a hash
   *     function that this library does not know
   */
  public static ClusterTopology of(Topology message) {
    String outdated = ReleaseCheck.violation(message);
    if (outdated != null) {
      throw new IllegalArgumentException(outdated);
    }
    if (!message.getHashName().equals(KeyHash.NAME)) {
      throw new IllegalArgumentException(
          "hash_name: "
              + message.getHashName()
              + " (expected: "
              + KeyHash.NAME
              + "). Upgrade this client");
    }
    RangeTable rangeTable = new RangeTable(message.getRangeCount());
    if (message.getRangesCount() != rangeTable.rangeCount()) {
      throw new IllegalArgumentException(
          "ranges: " + message.getRangesCount() + " (expected: " + rangeTable.rangeCount() + ")");
    }
    for (int i = 0; i < message.getRangesCount(); i++) {
      if (message.getRanges(i).getRangeId() != i) {
        throw new IllegalArgumentException(
            "ranges["
                + i
                + "].range_id: "
                + message.getRanges(i).getRangeId()
                + " (expected: "
                + i
                + ")");
      }
    }
    Map<String, String> addresses = new LinkedHashMap<>();
    for (ShardMember shard : message.getShardsList()) {
      addresses.put(shard.getId(), shard.getAddress());
    }
    return new ClusterTopology(message, rangeTable, addresses);
  }

  /** The underlying message. */
  public Topology message() {
    return message;
  }

  /** The cluster's name. */
  public String cluster() {
    return message.getCluster();
  }

  /** The division of the hash ring into ranges. */
  public RangeTable rangeTable() {
    return rangeTable;
  }

  /** The live shards, by id. */
  public List<ShardMember> shards() {
    return message.getShardsList();
  }

  /**
   * The ownership of a range.
   *
   * @param rangeId 0 to {@code rangeTable().rangeCount() - 1}
   */
  public RangeOwnership range(int rangeId) {
    return message.getRanges(rangeId);
  }

  /** A shard's address, {@code host:port}; null if it is not alive. */
  public @Nullable String addressOf(String shardId) {
    return addresses.get(shardId);
  }

  /** The address that receives the calls for a shard's ranges; null if the shard is not alive. */
  public @Nullable String entryAddressOf(String shardId) {
    String own = addressOf(shardId);
    return own != null && message.getOneProcess() ? message.getShards(0).getAddress() : own;
  }

  /** The addresses of the live shards. */
  Collection<String> addresses() {
    return addresses.values();
  }

  /** The addresses of the live shards that another snapshot lacks. */
  List<String> missingFrom(ClusterTopology other) {
    return addresses().stream().filter(address -> !other.addresses().contains(address)).toList();
  }

  /** Whether its shard is disconnected from ZooKeeper, so that it is only the last known state. */
  boolean isOutOfTouch() {
    return message.getOutOfTouch();
  }

  /**
   * Whether another snapshot cannot precede this one: it has a higher epoch, or another cluster.
   */
  public boolean isBehind(ClusterTopology other) {
    return isOtherCluster(other.message)
        || message.getRangesList().stream()
            .anyMatch(range -> range.getEpoch() < other.range(range.getRangeId()).getEpoch());
  }

  /**
   * The addresses of the shards that have dropped out since an earlier snapshot. Omits those that
   * left after a drain, because they still complete their calls.
   */
  List<String> failedSince(ClusterTopology earlier) {
    return earlier.shards().stream()
        .filter(shard -> !addresses.containsValue(shard.getAddress()))
        .filter(shard -> shard.getState() != MemberState.MEMBER_STATE_DRAINING || ownsRanges(shard))
        .map(ShardMember::getAddress)
        .toList();
  }

  private boolean ownsRanges(ShardMember shard) {
    return message.getRangesList().stream()
        .anyMatch(range -> range.getOwner().equals(shard.getId()));
  }

  /** Whether a topology is of another cluster, which lacks this one's producer sessions. */
  public boolean isOtherCluster(Topology other) {
    return message.getRangeCount() != other.getRangeCount()
        || !cluster().equals(other.getCluster())
        || !message.getClusterId().equals(other.getClusterId());
  }
}
