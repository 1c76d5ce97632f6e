package org.tallyring.shardserver.status;

import com.google.common.collect.Maps;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.tallyring.proto.internal.v1.StoredReplicas;
import org.tallyring.proto.v1.NodeStatus;

/**
 * Decides whether the cluster survives the stop of one more process. In doubt, it does not.
 *
 * @param impaired the processes that have a broken link or a slow disk, or keep failing
 */
record StopCheck(
    Observations seen, List<NodeStatus> nodes, int rangesToMove, Set<String> impaired) {

  /** Returns the row with the decision. */
  NodeStatus decide(NodeStatus node) {
    Optional<String> blocker =
        node.getState().equals(NodeRows.DOWN) ? Optional.empty() : blocker(node);
    return node.toBuilder()
        .setCanStop(blocker.isEmpty())
        .setStopBlocker(blocker.orElse(""))
        .build();
  }

  private Optional<String> blocker(NodeStatus node) {
    List<String> roles = node.getRolesList();
    if (seen.standalone()) {
      return Optional.of("it is the only process");
    }
    if (!seen.connected()) {
      return Optional.of(
          node.getState().equals(NodeRows.UNREACHABLE)
              ? "unknown without a quorum"
              : "no failover without ZooKeeper");
    }
    boolean votes = roles.contains(NodeRows.ZOOKEEPER) && mayVote(node);
    if (!votes
        && !node.hasDiskTotalBytes()
        && !seen.responds(node.getId())
        && !seen.bookies().isEmpty()) {
      // None of its roles responds, so a stop changes nothing.
      return Optional.empty();
    }
    if (!Set.of(node.getId()).containsAll(impaired)) {
      return Optional.of("another node is impaired");
    }
    if (votes && 2 * (seen.zooKeeperServing() - 1) <= seen.zooKeeper().size()) {
      return Optional.of("ZooKeeper needs its vote");
    }
    return asBookie(node).filter(reason -> roles.contains(NodeRows.BOOKIE)).or(() -> asShard(node));
  }

  /** False only if all ZooKeeper servers on its host are out of the quorum. */
  private boolean mayVote(NodeStatus node) {
    String host = node.getAddress().replaceFirst("\\d+$", "");
    Map<String, Boolean> local =
        Maps.filterKeys(seen.zooKeeper(), address -> address.startsWith(host));
    return local.isEmpty() || local.containsValue(true);
  }

  private Optional<String> asBookie(NodeStatus node) {
    if (seen.writableBookies().stream()
            .filter(bookie -> !seen.nodeOf(bookie).equals(node.getId()))
            .count()
        < seen.requiredBookies()) {
      return Optional.of("writes need its bookie");
    }
    StoredReplicas replicas = seen.view().storedReplicas();
    if (replicas.getByRangeCount() == 0) {
      return Optional.of("the replicas are not counted yet");
    }
    // The count lags behind the failure of a bookie.
    boolean othersIntact =
        seen.bookies().stream()
            .filter(bookie -> !seen.nodeOf(bookie).equals(node.getId()))
            .allMatch(
                bookie ->
                    seen.disks().containsKey(bookie.getId()) && bookie.getProblem().isEmpty());
    return othersIntact && replicas.getUnderReplicatedLedgers() == 0
        ? Optional.empty()
        : Optional.of("it may have the last replica");
  }

  private Optional<String> asShard(NodeStatus node) {
    if (node.getRanges() == 0) {
      return Optional.empty();
    }
    Set<String> eligible = seen.view().otherEligibleShards(node.getId());
    List<NodeStatus> others =
        nodes.stream()
            .filter(other -> eligible.contains(other.getId()) && seen.responds(other.getId()))
            .toList();
    if (others.isEmpty()) {
      return Optional.of("no other shard can take its ranges");
    }
    if (seen.writableBookies().size() < seen.requiredBookies()) {
      return Optional.of("no failover without bookies");
    }
    if (rangesToMove > 0) {
      return Optional.of("ranges are moving");
    }
    long free =
        others.stream().mapToLong(other -> other.getHeapLimitBytes() - other.getHeapBytes()).sum();
    // A shard at its call limit reports no heap.
    return others.stream().allMatch(NodeStatus::hasHeapBytes) && free < node.getHeapBytes()
        ? Optional.of("the others lack heap for its ranges")
        : Optional.empty();
  }
}
