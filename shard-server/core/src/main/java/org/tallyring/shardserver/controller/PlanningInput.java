package org.tallyring.shardserver.controller;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.internal.v1.AssignmentTarget;
import org.tallyring.proto.internal.v1.Drain;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.Decision;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.Versioned;
import org.tallyring.topology.assignment.Assignment;
import org.tallyring.topology.assignment.PlannedShard;
import org.tallyring.topology.planning.AssignmentPlan;
import org.tallyring.topology.planning.AssignmentPlanner;
import org.tallyring.topology.planning.Move;

/**
 * The planner's input, derived from one cluster view. It depends only on stored state, so a new
 * controller continues where its predecessor stopped.
 *
 * @param view the source of the other components
 * @param shards the live shards
 * @param draining the ids of the shards that must own no ranges
 * @param current the current assignment
 * @param moving the ranges that have had an owner but are not yet served by the live shard that
 *     they are assigned to
 */
public record PlanningInput(
    ClusterView view,
    List<PlannedShard> shards,
    Set<String> draining,
    Assignment current,
    Set<Integer> moving) {

  private static final Logger log = LoggerFactory.getLogger(PlanningInput.class);

  /** How many decisions are retained for operators. */
  static final int MAX_DECISIONS = 16;

  /** How many drain requests of departed shards are retained. */
  static final int MAX_DEPARTED_DRAINS = 32;

  /** Derives the input from a view. */
  public static PlanningInput of(ClusterView view) {
    return of(view, Set.of());
  }

  /** Derives the input without the shards that are on {@linkplain ShardProbation probation}. */
  static PlanningInput of(ClusterView view, Set<String> onProbation) {
    List<PlannedShard> shards = shards(view);
    shards.removeIf(shard -> onProbation.contains(shard.id()));
    Assignment current = current(view.assignment(), view.config().getRangeCount());
    return new PlanningInput(view, shards, view.draining(), current, moving(view, current));
  }

  boolean hasSamePlanAs(PlanningInput other) {
    return shards.equals(other.shards)
        && draining.equals(other.draining)
        && view.assignment().equals(other.view.assignment());
  }

  private static List<PlannedShard> shards(ClusterView view) {
    List<PlannedShard> shards = new ArrayList<>();
    List<String> outdated = view.outdated();
    for (Member member : view.members().values()) {
      if (outdated.contains(member.getId())) {
        log.error(
            "Shard {} is assigned no ranges: its release is too old. Stop it.", member.getId());
        continue;
      }
      try {
        // A member registered without a weight has the same share as any other.
        shards.add(
            new PlannedShard(member.getId(), Math.max(1, member.getWeight()), member.getZone()));
      } catch (IllegalArgumentException e) {
        log.error("Shard {} is assigned no ranges: {}", member.getId(), e.getMessage());
      }
    }
    return shards;
  }

  private static Assignment current(Versioned<AssignmentTarget> stored, int rangeCount) {
    List<String> owners = stored.value().getOwnersList();
    if (owners.size() == rangeCount) {
      return Assignment.of(owners);
    }
    if (stored.version() != Versioned.ABSENT) {
      log.error(
          "The stored assignment has {} ranges but the cluster"
              + " has {}; rebuilding the assignment.",
          owners.size(),
          rangeCount);
    }
    return Assignment.empty(rangeCount);
  }

  private static Set<Integer> moving(ClusterView view, Assignment current) {
    Set<Integer> moving = new HashSet<>();
    for (int range = 0; range < current.rangeCount(); range++) {
      RangeRecord record = view.ranges().get(range);
      String owner = current.ownerOf(range);
      boolean hadOwner = record.getEpoch() > 0;
      if (hadOwner
          && owner != null
          && view.members().containsKey(owner)
          && !(record.getServing() && record.getOwner().equals(owner))) {
        moving.add(range);
      }
    }
    return moving;
  }

  /** Whether a shard that has ranges assigned is not live. */
  boolean hasMissingOwner() {
    return !shards.stream()
        .map(PlannedShard::id)
        .collect(Collectors.toSet())
        .containsAll(current.load().keySet());
  }

  /** Whether several shards that have ranges are not live, and they are the majority. */
  boolean lacksMostOwners() {
    Set<String> owners = current.load().keySet();
    long missing = owners.stream().filter(id -> !view.members().containsKey(id)).count();
    return missing > 1 && 2 * missing > owners.size();
  }

  AssignmentPlan plan() {
    return AssignmentPlanner.plan(shards, draining, current);
  }

  /** The number of ranges that are moving, or that later steps of the plan will move. */
  public int rangesToMove() {
    return (int)
        Stream.concat(moving.stream(), plan().moves().stream().map(Move::rangeId))
            .distinct()
            .count();
  }

  /** See {@link AssignmentPlanner#standbys}. */
  public Set<Integer> standbys(String shardId) {
    return AssignmentPlanner.standbys(shards, draining, current, shardId);
  }

  /**
   * Builds the assignment that stores a plan's target and records the decision.
   *
   * @param reason a human-readable explanation
   */
  AssignmentTarget decided(AssignmentPlan plan, String reason, String decidedBy, long nowMillis) {
    AssignmentTarget stored = view.assignment().value();
    List<Decision> decisions = new ArrayList<>(stored.getDecisionsList());
    decisions.add(
        Decision.newBuilder()
            .setDecisionTime(ProtoTimes.timestamp(nowMillis))
            .setDecidedBy(decidedBy)
            .setReason(reason)
            .setMoves(plan.moves().size())
            .build());
    return stored.toBuilder()
        .clearOwners()
        .addAllOwners(plan.target().toList())
        .setDecidedBy(decidedBy)
        .setReason(reason)
        .clearDrains()
        .addAllDrains(drains())
        .clearDecisions()
        .addAllDecisions(newest(decisions, MAX_DECISIONS))
        .build();
  }

  /**
   * The drain requests that still apply. A request ends when a new incarnation of its shard joins.
   * It survives while the shard is absent, because the process may have lost only its session.
   */
  private List<Drain> drains() {
    List<Drain> live = new ArrayList<>();
    List<Drain> departed = new ArrayList<>();
    for (Drain drain : view.assignment().value().getDrainsList()) {
      Member member = view.members().get(drain.getShardId());
      if (member == null) {
        departed.add(drain);
      } else if (member.getIncarnation() == drain.getIncarnation()) {
        live.add(drain);
      }
    }
    List<Drain> retained = new ArrayList<>(newest(departed, MAX_DEPARTED_DRAINS));
    retained.addAll(live);
    return retained;
  }

  private static <T> List<T> newest(List<T> oldestFirst, int count) {
    return oldestFirst.subList(Math.max(0, oldestFirst.size() - count), oldestFirst.size());
  }
}
