package org.tallyring.shardserver.grpc;

import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.tallyring.proto.internal.v1.Drain;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.internal.v1.StoredReplicas;
import org.tallyring.proto.v1.MemberState;
import org.tallyring.proto.v1.RangeOwnership;
import org.tallyring.proto.v1.ShardMember;
import org.tallyring.proto.v1.Topology;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.SessionState;

/** Converts a cluster view to the topology that clients receive. */
final class TopologyMessages {

  private static final String OUTDATED =
      "its release is too old for this cluster, so it gets no ranges. Stop it, and upgrade it";

  private TopologyMessages() {}

  /**
   * Builds the topology.
   *
   * @param neighbours the ids of the shards in this process
   */
  static Topology of(
      String cluster, ClusterView view, SessionState session, Set<String> neighbours) {
    StoredReplicas replicas = view.storedReplicas();
    Topology.Builder topology =
        Topology.newBuilder()
            .setCluster(cluster)
            .setClusterId(view.config().getId())
            .setRangeCount(view.config().getRangeCount())
            .setHashName(view.config().getHashName())
            .setController(view.controller())
            .setOutOfTouch(session != SessionState.CONNECTED)
            .setOneProcess(!neighbours.isEmpty() && neighbours.equals(view.members().keySet()))
            .setUnderReplicatedLedgers(replicas.getUnderReplicatedLedgers())
            .setReplicaCountFailed(replicas.getCountFailed())
            .setReadsCompactBatches(true);
    Set<String> draining = view.draining();
    List<String> outdated = view.outdated();
    for (Member member : view.members().values()) {
      topology.addShards(
          ShardMember.newBuilder()
              .setId(member.getId())
              .setAddress(member.getAddress())
              .setWeight(member.getWeight())
              .setZone(member.getZone())
              .setState(state(member, draining))
              .setVersion(member.getVersion())
              .setWarning(outdated.contains(member.getId()) ? OUTDATED : member.getWarning())
              .setCertificateEndMillis(member.getCertificateEndMillis()));
    }
    gone(view).forEach((id, state) -> topology.addGoneShards(gone(id, state)));
    for (int rangeId = 0; rangeId < view.config().getRangeCount(); rangeId++) {
      RangeRecord record = view.ranges().get(rangeId);
      Member owner = view.members().get(record.getOwner());
      RangeOwnership.Builder range =
          RangeOwnership.newBuilder()
              .setRangeId(rangeId)
              .setOwner(record.getOwner())
              .setEpoch(record.getEpoch())
              .setAssigned(view.assigned(rangeId))
              .setServing(record.getServing() && owner != null)
              .setUnwritable(owner != null && owner.getUnwritableRangesList().contains(rangeId));
      if (replicas.containsByRange(rangeId)) {
        range.setStoredReplicas(replicas.getByRangeOrThrow(rangeId));
      }
      topology.addRanges(range);
    }
    return topology.build();
  }

  /** A drain request is visible before the shard reports that it is draining. */
  private static MemberState state(Member member, Set<String> draining) {
    return draining.contains(member.getId())
        ? MemberState.MEMBER_STATE_DRAINING
        : member.getState();
  }

  /**
   * Finds referenced shards that are not live: dead if they are suspected or a range still names
   * them, otherwise left.
   */
  private static SortedMap<String, MemberState> gone(ClusterView view) {
    SortedMap<String, MemberState> gone = new TreeMap<>();
    for (Drain drain : view.assignment().value().getDrainsList()) {
      gone.put(drain.getShardId(), MemberState.MEMBER_STATE_LEFT);
    }
    for (int rangeId = 0; rangeId < view.config().getRangeCount(); rangeId++) {
      gone.put(view.assigned(rangeId), MemberState.MEMBER_STATE_DEAD);
      gone.put(view.ranges().get(rangeId).getOwner(), MemberState.MEMBER_STATE_DEAD);
    }
    view.suspected().forEach(id -> gone.put(id, MemberState.MEMBER_STATE_DEAD));
    gone.remove("");
    gone.keySet().removeAll(view.members().keySet());
    return gone;
  }

  private static ShardMember gone(String id, MemberState state) {
    return ShardMember.newBuilder().setId(id).setState(state).build();
  }
}
