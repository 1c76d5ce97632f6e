package org.tallyring.topology.planning;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.tallyring.topology.assignment.Assignment;
import org.tallyring.topology.assignment.PlannedShard;
import org.tallyring.topology.ring.Placement;

/**
 * Decides which shard should own which range, as a pure function of the live shards and the present
 * assignment.
 *
 * <p>What holds of every plan:
 *
 * <ul>
 *   <li>Every range has a live owner, unless there is no live shard at all.
 *   <li>No shard owns more than its share by weight and a tenth, rounded up, nor less than its
 *       share rounded down.
 *   <li>Planning again on the plan's target moves nothing.
 *   <li>The order in which the shards are given does not matter.
 * </ul>
 *
 * <p>And between shards of equal weight, from one plan's target to the next:
 *
 * <ul>
 *   <li>A shard that joins {@code n} others takes {@code 1/(n+1)} of the ranges, rounded down, and
 *       nothing moves between the others.
 *   <li>The ranges of a shard that leaves go to the others, and nothing else moves.
 * </ul>
 */
public final class AssignmentPlanner {

  /**
   * How far a shard's load may exceed the average, in percent, before hot ranges are spread
   * automatically. It is above the normal fluctuation of load.
   */
  public static final int TOLERANCE_PERCENT = 25;

  /** The tolerance when an operator requests a rebalance. */
  public static final int TOLERANCE_PERCENT_WHEN_ASKED = 5;

  /*
   * The current assignment decides whether a range moves, the shares decide how many move, and the
   * ring decides which ones, and where to.
   *
   * Plain consistent hashing would compute the target from the live shards alone. With few ranges
   * that is too uneven: 64 ranges on 3 shards deviate from 21 by about 4, since each range is
   * placed at random. Bounding the load (V. Mirrokni et al., "Consistent Hashing with Bounded
   * Loads", SODA 2018) fixes that, but its bound depends on the number of shards, so a joining
   * shard lowers it for all and pushes ranges between existing shards. Each such move is a needless
   * hand-off, which pauses a range. The controller knows the current assignment, so the planner
   * starts from it:
   *
   * 1. A range whose owner is alive stays.
   * 2. The others walk the ring to the first shard below its share.
   * 3. A shard below its share (it has just joined) receives ranges from the shards furthest above
   * theirs, preferring the ranges that the ring would have led to it first. A shard above its bound
   * gives up ranges in the same way.
   *
   * Why nothing moves between existing shards of equal weight: let each own either floor(s) or
   * ceil(s) of R ranges, s = R/n. When a shard joins, step 3 takes floor(R/(n+1)) ranges, always
   * from the fullest, which leaves the others at floor or ceil of R/(n+1). When one leaves, all
   * shares grow, so no survivor is above its new share, and step 2 fills up those that are below.
   * In both cases the loads are again the share rounded down or up. Between shards of unequal
   * weight the rounding differs, and a few more ranges can move.
   *
   * The ring makes the choice the same in every process, spreads the ranges of a dead shard over
   * all others, and gives each range an affinity to a few shards.
   */
  private AssignmentPlanner() {}

  /** Plans without draining any shard; see {@link #plan(Collection, Set, Assignment)}. */
  public static AssignmentPlan plan(Collection<PlannedShard> members, Assignment current) {
    return plan(members, Set.of(), current);
  }

  /**
   * Plans the moves that balance the number of ranges per shard.
   *
   * @param members the live shards
   * @param draining the ids of the shards that should own nothing. If that is all live shards, none
   *     is drained, since every range needs an owner, and no range with a live owner moves
   * @param current the current assignment
   * @throws IllegalArgumentException if two members have the same id
   */
  public static AssignmentPlan plan(
      Collection<PlannedShard> members, Set<String> draining, Assignment current) {
    Set<String> alive = members.stream().map(PlannedShard::id).collect(Collectors.toSet());
    Assignment target =
        alive.isEmpty()
            ? Assignment.empty(current.rangeCount())
            : place(kept(members, current), alive, draining, Set.of()).toAssignment();
    return new AssignmentPlan(target, difference(alive, draining, current, target));
  }

  /**
   * Plans moves that spread hot ranges, for a cluster in which {@link #plan} moves nothing. Each
   * shard stays within its share, so {@link #plan} moves nothing afterwards either.
   *
   * @param loads the measured load of each range
   * @param tolerancePercent how far a shard's load may exceed the average
   * @param maxMoves the maximum number of ranges to move
   * @throws IllegalArgumentException if the loads cover a different number of ranges
   */
  public static AssignmentPlan spread(
      Collection<PlannedShard> members,
      Set<String> draining,
      Assignment current,
      RangeLoads loads,
      int tolerancePercent,
      int maxMoves) {
    if (loads.rangeCount() != current.rangeCount()) {
      throw new IllegalArgumentException(
          "loads: "
              + loads.rangeCount()
              + " ranges (expected: "
              + current.rangeCount()
              + ", as assigned)");
    }
    List<PlannedShard> eligible = eligible(members, draining);
    return eligible.isEmpty()
        ? new AssignmentPlan(current, List.of())
        : new Spreading(eligible, current, loads).plan(tolerancePercent, maxMoves);
  }

  /**
   * The ranges of which a shard keeps a standby: those that {@link #plan} would move to it if their
   * owner failed or were drained, or if all shards of the owner's zone failed. So a range moves to
   * its standby without any preference in the planner, and has one outside its owner's zone.
   */
  public static Set<Integer> standbys(
      Collection<PlannedShard> members, Set<String> draining, Assignment current, String shardId) {
    Set<String> alive = members.stream().map(PlannedShard::id).collect(Collectors.toSet());
    if (!alive.contains(shardId)) {
      return Set.of();
    }
    Set<Set<String>> failures = new HashSet<>();
    members.forEach(shard -> failures.add(Set.of(shard.id())));
    failures.addAll(
        members.stream()
            .filter(shard -> !shard.zone().isEmpty())
            .collect(
                Collectors.groupingBy(
                    PlannedShard::zone, Collectors.mapping(PlannedShard::id, Collectors.toSet())))
            .values());
    failures.removeIf(failed -> failed.contains(shardId));
    Set<Integer> ranges = new TreeSet<>();
    Placement kept = kept(members, current);
    for (Set<String> failed : failures) {
      for (int range : place(kept, alive, draining, failed).rangesOf(shardId)) {
        if (failed.contains(current.toList().get(range))) {
          ranges.add(range);
        }
      }
    }
    return ranges;
  }

  private static List<PlannedShard> eligible(
      Collection<PlannedShard> members, Set<String> draining) {
    return members.stream().filter(shard -> !draining.contains(shard.id())).toList();
  }

  private static Placement kept(Collection<PlannedShard> members, Assignment current) {
    Placement placement = new Placement(members, current.rangeCount());
    for (int range = 0; range < current.rangeCount(); range++) {
      placement.keep(range, current.toList().get(range));
    }
    return placement;
  }

  /** Completes a copy of the placement, as if some of the live shards had failed. */
  private static Placement place(
      Placement kept, Set<String> alive, Set<String> draining, Set<String> failed) {
    Set<String> ineligible = new HashSet<>(failed);
    ineligible.addAll(draining);
    boolean anyEligible = !ineligible.containsAll(alive);
    Placement placement = kept.without(anyEligible ? ineligible : failed);
    placement.rangesOf("").forEach(placement::place);
    if (anyEligible) {
      placement.even();
    }
    return placement;
  }

  private static List<Move> difference(
      Set<String> alive, Set<String> draining, Assignment current, Assignment target) {
    List<Move> moves = new ArrayList<>();
    for (int range = 0; range < current.rangeCount(); range++) {
      String from = current.toList().get(range);
      String to = target.toList().get(range);
      if (!from.equals(to)) {
        moves.add(new Move(range, from, to, reason(current.ownerOf(range), alive, draining)));
      }
    }
    return moves;
  }

  private static Reason reason(@Nullable String owner, Set<String> alive, Set<String> draining) {
    if (owner == null) {
      return Reason.UNASSIGNED;
    } else if (!alive.contains(owner)) {
      return Reason.OWNER_DEAD;
    } else {
      return draining.contains(owner) ? Reason.OWNER_DRAINING : Reason.REBALANCE;
    }
  }
}
