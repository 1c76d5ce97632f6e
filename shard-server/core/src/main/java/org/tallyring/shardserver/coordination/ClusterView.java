package org.tallyring.shardserver.coordination;

import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.tallyring.proto.internal.v1.AssignmentTarget;
import org.tallyring.proto.internal.v1.ClusterConfig;
import org.tallyring.proto.internal.v1.Drain;
import org.tallyring.proto.internal.v1.Maintenance;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.internal.v1.StoredReplicas;
import org.tallyring.proto.v1.NamespaceDefinition;

/**
 * An immutable snapshot of the cluster's coordination state. It can be stale, so every decision
 * based on it is validated by a compare-and-set.
 *
 * @param config the settings fixed at cluster creation
 * @param members the live shards by id: registered, and not suspected
 * @param controller the id of the first candidate for controller that is not suspected; empty if
 *     there is none
 * @param assignment the newest assignment
 * @param ranges the record of each range, by id; the default instance if it never had an owner
 * @param namespaces the definitions by name
 * @param registered the shards that have a session, including those that count as failed: see
 *     {@link Suspicions}
 * @param maintenance the state of scheduled tasks and upgrades
 */
public record ClusterView(
    ClusterConfig config,
    SortedMap<String, Member> members,
    String controller,
    Versioned<AssignmentTarget> assignment,
    List<RangeRecord> ranges,
    NamespaceCatalog namespaces,
    SortedMap<String, Member> registered,
    Maintenance maintenance) {

  /**
   * Builds a view, and applies the shards' suspicions.
   *
   * @param candidates the ids of the candidates for controller, in election order
   */
  public static ClusterView of(
      ClusterConfig config,
      SortedMap<String, Member> registered,
      List<String> candidates,
      Versioned<AssignmentTarget> assignment,
      List<RangeRecord> ranges,
      Map<String, NamespaceDefinition> namespaces) {
    Set<String> suspected = Suspicions.confirmed(registered);
    SortedMap<String, Member> members = new TreeMap<>(registered);
    members.keySet().removeAll(suspected);
    return new ClusterView(
        config,
        Collections.unmodifiableSortedMap(members),
        candidates.stream().filter(id -> !suspected.contains(id)).findFirst().orElse(""),
        assignment,
        ranges,
        NamespaceCatalog.copyOf(namespaces),
        Collections.unmodifiableSortedMap(registered),
        Maintenance.getDefaultInstance());
  }

  /** The ids of the shards that have a session, but count as failed. */
  public Set<String> suspected() {
    Set<String> suspected = new TreeSet<>(registered.keySet());
    suspected.removeAll(members.keySet());
    return suspected;
  }

  /** Returns a copy with a separately read assignment. */
  public ClusterView withAssignment(Versioned<AssignmentTarget> read) {
    return new ClusterView(
        config, members, controller, read, ranges, namespaces, registered, maintenance);
  }

  public ClusterView withMaintenance(Maintenance read) {
    return new ClusterView(
        config, members, controller, assignment, ranges, namespaces, registered, read);
  }

  /**
   * The replicas of the stored data; the default instance until the controller has counted them.
   */
  public StoredReplicas storedReplicas() {
    return members.getOrDefault(controller, Member.getDefaultInstance()).getStoredReplicas();
  }

  /** The shard that should own a range; empty for none. */
  public String assigned(int rangeId) {
    AssignmentTarget target = assignment.value();
    return rangeId < target.getOwnersCount() ? target.getOwners(rangeId) : "";
  }

  /** The ids of the live shards that are being drained. */
  public Set<String> draining() {
    Set<String> draining = new HashSet<>();
    for (Drain drain : assignment.value().getDrainsList()) {
      Member member = members.get(drain.getShardId());
      // A drain does not apply to a restarted process with the same id.
      if (member != null && member.getIncarnation() == drain.getIncarnation()) {
        draining.add(member.getId());
      }
    }
    return draining;
  }

  /** The ids of the live shards that could take a shard's ranges. */
  public Set<String> otherEligibleShards(String shardId) {
    Set<String> eligible = new TreeSet<>(members.keySet());
    eligible.remove(shardId);
    eligible.removeAll(draining());
    outdated().forEach(eligible::remove);
    return eligible;
  }

  /** Counts the ranges that a shard owns or is assigned. At 0 it can stop safely. */
  public int rangesOwnedOrAssigned(String shardId) {
    int count = 0;
    for (int rangeId = 0; rangeId < ranges.size(); rangeId++) {
      if (assigned(rangeId).equals(shardId) || ranges.get(rangeId).getOwner().equals(shardId)) {
        count++;
      }
    }
    return count;
  }

  /** Whether a shard has at least one assigned range and has announced that it serves them all. */
  public boolean servesItsShare(String shardId) {
    boolean serves = false;
    for (int rangeId = 0; rangeId < ranges.size(); rangeId++) {
      if (assigned(rangeId).equals(shardId)) {
        RangeRecord record = ranges.get(rangeId);
        if (!record.getServing() || !record.getOwner().equals(shardId)) {
          return false;
        }
        serves = true;
      }
    }
    return serves;
  }

  /** The storage format that the cluster writes. */
  public int format() {
    return FormatSwitch.formatOf(maintenance);
  }

  /**
   * The ids of the live shards whose release cannot read the cluster's format. They get no range.
   */
  public List<String> outdated() {
    return members.values().stream()
        .filter(member -> FormatSwitch.readBy(member) < format())
        .map(Member::getId)
        .toList();
  }
}
