package org.tallyring.topology.planning;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;
import org.tallyring.testkit.Tier;
import org.tallyring.topology.assignment.Assignment;
import org.tallyring.topology.assignment.PlannedShard;
import org.tallyring.topology.ring.RangeShares;

/** Tests the guarantees of {@link AssignmentPlanner} over random histories of joins and leaves. */
@AddLifecycleHook(
    value = PlanPropertiesTest.FewerTries.class,
    propagateTo = PropagationMode.ALL_DESCENDANTS)
final class PlanPropertiesTest {

  /** Limits each property to 60 tries. The declared tries apply in the profile {@code soak}. */
  static final class FewerTries implements AroundPropertyHook {
    @Override
    public PropertyExecutionResult aroundProperty(
        PropertyLifecycleContext context, PropertyExecutor property) {
      if (!Tier.isSoak()) {
        context.attributes().setTries(60);
      }
      return property.execute();
    }
  }

  /** A simulated cluster. Each step names a shard, which joins, or leaves if it is a member. */
  private static final class Cluster {
    private final SortedMap<String, PlannedShard> members = new TreeMap<>();
    private Assignment assignment;

    Cluster(int rangeCount) {
      assignment = Assignment.empty(rangeCount);
    }

    /** Adds or removes a shard, and applies the resulting plan. */
    AssignmentPlan step(int shard, int weight) {
      String id = "shard-" + shard;
      if (members.remove(id) == null) {
        members.put(id, new PlannedShard(id, weight, ""));
      }
      return plan();
    }

    AssignmentPlan plan() {
      AssignmentPlan plan = AssignmentPlanner.plan(members.values(), assignment);
      assignment = plan.target();
      return plan;
    }
  }

  private static void assertWithinBounds(Collection<PlannedShard> members, Assignment assignment) {
    long totalWeight = members.stream().mapToLong(PlannedShard::weight).sum();
    for (PlannedShard shard : members) {
      RangeShares quota = new RangeShares(assignment.rangeCount(), shard.weight(), totalWeight);
      int bound =
          (int) Math.ceil(assignment.rangeCount() * (double) shard.weight() / totalWeight * 1.1);
      assertThat(assignment.rangesOf(shard.id()).size())
          .isGreaterThanOrEqualTo(quota.least())
          .isLessThanOrEqualTo(bound);
    }
  }

  @Property(tries = 300)
  void aShardThatJoinsTakesItsShareAndNothingElseMoves(
      @ForAll @IntRange(max = 9) int bits,
      @ForAll @Size(max = 40) List<@IntRange(max = 30) Integer> history) {
    Cluster cluster = new Cluster(1 << bits);
    history.forEach(shard -> cluster.step(shard, 1));
    int others = cluster.members.size();
    AssignmentPlan plan = cluster.step(99, 1);
    assertThat(plan.moves()).hasSize((1 << bits) / (others + 1));
    assertThat(plan.moves())
        .allSatisfy(move -> {
          assertThat(move.to()).isEqualTo("shard-99");
          assertThat(move.reason()).isEqualTo(others == 0 ? Reason.UNASSIGNED : Reason.REBALANCE);
        });
  }

  @Property(tries = 300)
  void onlyTheRangesOfAShardThatLeavesMove(
      @ForAll @IntRange(max = 9) int bits,
      @ForAll @Size(max = 40) List<@IntRange(max = 30) Integer> history) {
    Cluster cluster = new Cluster(1 << bits);
    cluster.step(99, 1);
    history.forEach(shard -> cluster.step(shard, 1));
    List<Integer> left = cluster.assignment.rangesOf("shard-99");
    AssignmentPlan plan = cluster.step(99, 1);
    assertThat(plan.moves()).extracting(Move::rangeId).containsExactlyElementsOf(left);
    assertThat(plan.moves())
        .allSatisfy(move -> assertThat(move.reason()).isEqualTo(Reason.OWNER_DEAD));
  }

  @Property(tries = 300)
  void aRangeMovesToAStandbyWhenItsOwnerFailsOrIsDrained(
      @ForAll @IntRange(max = 7) int bits,
      @ForAll @Size(max = 12) List<@IntRange(max = 8) Integer> history) {
    Cluster cluster = new Cluster(1 << bits);
    cluster.step(98, 1);
    cluster.step(99, 1);
    history.forEach(shard -> cluster.step(shard, 1));
    List<PlannedShard> members = List.copyOf(cluster.members.values());
    Assignment before = cluster.assignment;
    List<String> expected = new ArrayList<>(before.toList());
    int standbys = 0;
    for (PlannedShard shard : members) {
      for (int range : AssignmentPlanner.standbys(members, Set.of(), before, shard.id())) {
        standbys++;
        if (before.toList().get(range).equals("shard-99")) {
          expected.set(range, shard.id());
        }
      }
    }
    Assignment drained = before;
    while (!drained.rangesOf("shard-99").isEmpty()) {
      drained =
          AssignmentPlanner.plan(members, Set.of("shard-99"), drained).step(Set.of(), 8).target();
    }

    assertThat(standbys).isEqualTo(1 << bits);
    assertThat(drained.toList()).isEqualTo(expected);
    assertThat(cluster.step(99, 1).target().toList()).isEqualTo(expected);
  }

  @Property(tries = 300)
  void everyRangeHasAStandbyInAnotherZone(
      @ForAll @IntRange(min = 2, max = 9) int shards,
      @ForAll @IntRange(min = 2, max = 4) int zones) {
    Map<String, PlannedShard> members = new TreeMap<>();
    for (int i = 0; i < shards; i++) {
      members.put("shard-" + i, new PlannedShard("shard-" + i, 1, "zone-" + i % zones));
    }
    Assignment assignment = AssignmentPlanner.plan(members.values(), Assignment.empty(64)).target();

    Set<Integer> covered = new HashSet<>();
    for (PlannedShard shard : members.values()) {
      AssignmentPlanner.standbys(members.values(), Set.of(), assignment, shard.id()).stream()
          .filter(range ->
              !Objects.requireNonNull(members.get(assignment.ownerOf(range)))
                  .zone()
                  .equals(shard.zone()))
          .forEach(covered::add);
    }

    assertThat(covered).hasSize(64);
  }

  @Property(tries = 300)
  void everyPlanIsWithinBoundsAndStable(
      @ForAll @IntRange(max = 9) int bits,
      @ForAll @Size(min = 1, max = 30) List<@IntRange(max = 12) Integer> history,
      @ForAll @Size(value = 13) List<@IntRange(min = 1, max = 10) Integer> weights) {
    Cluster cluster = new Cluster(1 << bits);
    for (int shard : history) {
      cluster.step(shard, weights.get(shard));
      if (cluster.members.isEmpty()) {
        assertThat(cluster.assignment).isEqualTo(Assignment.empty(1 << bits));
      } else {
        assertThat(cluster.assignment.toList()).doesNotContain("");
        assertThat(cluster.members.keySet()).containsAll(cluster.assignment.load().keySet());
        assertWithinBounds(cluster.members.values(), cluster.assignment);
      }
      assertThat(cluster.plan().moves()).isEmpty();
    }
  }

  @Property(tries = 300)
  void staysWithinBoundsWhenSeveralShardsChangeAtOnce(
      @ForAll @IntRange(max = 9) int bits,
      @ForAll @Size(max = 20) List<@IntRange(max = 30) Integer> before,
      @ForAll @Size(min = 1, max = 20) List<@IntRange(max = 30) Integer> after) {
    List<PlannedShard> later =
        after.stream().distinct().map(shard -> new PlannedShard("shard-" + shard, 1, "")).toList();
    Cluster cluster = new Cluster(1 << bits);
    before.forEach(shard -> cluster.step(shard, 1));
    AssignmentPlan plan = AssignmentPlanner.plan(later, cluster.assignment);
    assertWithinBounds(later, plan.target());
    assertThat(AssignmentPlanner.plan(later, plan.target()).moves()).isEmpty();
  }

  @Property(tries = 300)
  void balancesAnyCurrentAssignment(
      @ForAll @IntRange(max = 7) int bits,
      @ForAll @Size(min = 1, max = 8) List<@IntRange(min = 1, max = 10) Integer> weights,
      @ForAll long seed) {
    Random random = new Random(seed);
    List<PlannedShard> members = new ArrayList<>();
    for (int i = 0; i < weights.size(); i++) {
      members.add(new PlannedShard("shard-" + i, weights.get(i), ""));
    }
    List<String> owners = new ArrayList<>();
    int candidates = 1 + random.nextInt(2 * weights.size());
    for (int range = 0; range < 1 << bits; range++) {
      owners.add(random.nextInt(4) == 0 ? "" : "shard-" + random.nextInt(candidates));
    }
    Assignment current = Assignment.of(owners);
    AssignmentPlan plan = AssignmentPlanner.plan(members, current);
    assertWithinBounds(members, plan.target());

    List<String> moved = new ArrayList<>(owners);
    for (Move move : plan.moves()) {
      assertThat(moved.set(move.rangeId(), move.to())).isEqualTo(move.from());
    }
    assertThat(moved).isEqualTo(plan.target().toList());
    assertThat(AssignmentPlanner.plan(members, plan.target()).moves()).isEmpty();
  }

  @Property(tries = 200)
  void theOrderOfTheMembersDoesNotMatter(
      @ForAll @IntRange(max = 9) int bits,
      @ForAll @Size(min = 1, max = 20) List<@IntRange(max = 12) Integer> history,
      @ForAll long seed) {
    Cluster cluster = new Cluster(1 << bits);
    history.forEach(shard -> cluster.step(shard, 1 + shard % 3));
    Assignment before = cluster.assignment;
    AssignmentPlan plan = cluster.step(99, 2);
    List<PlannedShard> shuffled = new ArrayList<>(cluster.members.values());
    Collections.shuffle(shuffled, new Random(seed));
    assertThat(AssignmentPlanner.plan(shuffled, before)).isEqualTo(plan);
  }
}
