package org.tallyring.shardserver.status;

import static java.util.stream.Collectors.toSet;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.tallyring.proto.internal.v1.ReplicaMargin;
import org.tallyring.proto.internal.v1.StoredReplicas;
import org.tallyring.proto.v1.Bookie;
import org.tallyring.proto.v1.NodeStatus;

/**
 * Decides whether the cluster survives the loss of some of its processes at once: whether a quorum,
 * enough bookies, every acknowledged entry and room for the ranges remain. In doubt, it does not.
 */
final class FailureCheck {

  /** What the cluster would lack. */
  enum Lack {
    QUORUM("ZooKeeper needs its vote", "ZooKeeper needs their votes"),
    BOOKIES("writes need its bookie", "writes need their bookies"),
    COUNT("the replicas are not counted yet", "the replicas are not counted yet"),
    REPLICAS("it may have the last replica", "they may have the last replicas"),
    SHARDS("no other shard can take its ranges", "no other shard can take their ranges"),
    FAILOVER("no failover without bookies", "no failover without bookies"),
    HEAP("the others lack heap for its ranges", "the others lack heap for their ranges");

    private final String ofOne;
    private final String ofSeveral;

    Lack(String ofOne, String ofSeveral) {
      this.ofOne = ofOne;
      this.ofSeveral = ofSeveral;
    }

    String describe(int lost) {
      return lost == 1 ? ofOne : ofSeveral;
    }
  }

  private final Observations seen;
  private final StoredReplicas replicas;

  /** The bookie in each process that has one. */
  private final Map<String, Bookie> bookies = new HashMap<>();

  private final Set<String> writable;
  private final Set<String> voters;
  private final List<NodeStatus> eligibleShards;

  /** The processes whose bookie has failed. The count of replicas may not show that yet. */
  private final Set<String> failed = new HashSet<>();

  FailureCheck(Observations seen, List<NodeStatus> nodes) {
    this.seen = seen;
    replicas = seen.view().storedReplicas();
    for (Bookie bookie : seen.bookies()) {
      bookies.put(seen.nodeOf(bookie), bookie);
      if (!seen.disks().containsKey(bookie.getId()) || !bookie.getProblem().isEmpty()) {
        failed.add(seen.nodeOf(bookie));
      }
    }
    writable = seen.writableBookies().stream().map(seen::nodeOf).collect(toSet());
    voters = nodes.stream().filter(this::mayVote).map(NodeStatus::getId).collect(toSet());
    Set<String> eligible = seen.view().otherEligibleShards("");
    eligibleShards =
        nodes.stream()
            .filter(node -> eligible.contains(node.getId()) && seen.responds(node.getId()))
            .toList();
  }

  /** The host of a process, with the colon before its port. */
  static String hostOf(NodeStatus node) {
    return node.getAddress().replaceFirst("\\d+$", "");
  }

  /** For a ZooKeeper server, false only if all those on its host are out of the quorum. */
  private boolean mayVote(NodeStatus node) {
    String host = hostOf(node);
    Map<String, Boolean> local =
        Maps.filterKeys(seen.zooKeeper(), address -> address.startsWith(host));
    return node.getRolesList().contains(NodeRows.ZOOKEEPER)
        && !node.getState().equals(NodeRows.DOWN)
        && (local.isEmpty() || local.containsValue(true));
  }

  /** Whether none of a process's roles responds, so that its loss changes nothing. */
  boolean isAbsent(NodeStatus node) {
    return !voters.contains(node.getId())
        && !node.hasDiskTotalBytes()
        && !seen.responds(node.getId())
        && !seen.bookies().isEmpty();
  }

  Optional<Lack> without(Collection<NodeStatus> lost) {
    return check(lost, Optional.empty());
  }

  /**
   * As {@link #without}, but uses how the replicas are spread over the zones.
   *
   * @param lost every process that may be in the zone
   */
  Optional<Lack> withoutZone(String zone, Collection<NodeStatus> lost) {
    return check(lost, Optional.of(zone));
  }

  private Optional<Lack> check(Collection<NodeStatus> lost, Optional<String> zone) {
    Set<String> ids = lost.stream().map(NodeStatus::getId).collect(toSet());
    int votes = Sets.intersection(ids, voters).size();
    if (zone.isPresent()) {
      // A voter whose shard is not registered may be in any zone.
      votes += Math.max(0, seen.zooKeeperServing() - voters.size());
    }
    if (votes > 0 && 2 * (seen.zooKeeperServing() - votes) <= seen.zooKeeper().size()) {
      return Optional.of(Lack.QUORUM);
    }
    if (lost.stream().anyMatch(node -> node.getRolesList().contains(NodeRows.BOOKIE))) {
      if (writable.size() - Sets.intersection(ids, writable).size() < seen.requiredBookies()) {
        return Optional.of(Lack.BOOKIES);
      }
      if (replicas.getByRangeCount() == 0) {
        return Optional.of(Lack.COUNT);
      }
      if (!retainsEveryEntry(ids, zone)) {
        return Optional.of(Lack.REPLICAS);
      }
    }
    return forRanges(lost, ids);
  }

  private boolean retainsEveryEntry(Set<String> lost, Optional<String> zone) {
    ReplicaMargin margin = replicas.getMargin();
    // Without a margin from the controller, two bookies have acknowledged each entry.
    int assumed = replicas.getUnderReplicatedLedgers() == 0 ? 1 : -1;
    int left = replicas.hasMargin() ? margin.getBookies() : assumed;
    Optional<String> counted = zone.filter(margin::containsWithoutZone);
    if (counted.isPresent()) {
      left = margin.getWithoutZoneOrThrow(counted.get());
    }
    for (String node : Sets.union(lost, failed)) {
      Bookie bookie = bookies.get(node);
      if (bookie != null
          && !margin.getFailedBookiesList().contains(bookie.getId())
          && !counted.equals(Optional.of(bookie.getZone()))) {
        left--;
      }
    }
    return left >= 0;
  }

  private Optional<Lack> forRanges(Collection<NodeStatus> lost, Set<String> ids) {
    List<NodeStatus> owners = lost.stream().filter(node -> node.getRanges() > 0).toList();
    if (owners.isEmpty()) {
      return Optional.empty();
    }
    List<NodeStatus> others =
        eligibleShards.stream().filter(other -> !ids.contains(other.getId())).toList();
    if (others.isEmpty()) {
      return Optional.of(Lack.SHARDS);
    }
    if (writable.size() < seen.requiredBookies()) {
      return Optional.of(Lack.FAILOVER);
    }
    long free =
        others.stream().mapToLong(other -> other.getHeapLimitBytes() - other.getHeapBytes()).sum();
    // A shard at its call limit reports no heap.
    return others.stream().allMatch(NodeStatus::hasHeapBytes)
            && free < owners.stream().mapToLong(NodeStatus::getHeapBytes).sum()
        ? Optional.of(Lack.HEAP)
        : Optional.empty();
  }
}
