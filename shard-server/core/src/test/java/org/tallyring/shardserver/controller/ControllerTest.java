package org.tallyring.shardserver.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.AssignmentTarget;
import org.tallyring.proto.internal.v1.Drain;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.shardserver.controller.Rebalancer.Rebalancing;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.Versioned;
import org.tallyring.shardserver.coordination.inmemory.InMemoryCluster;
import org.tallyring.shardserver.coordination.inmemory.InMemoryCoordination;
import org.tallyring.shardserver.coordination.inmemory.InjectedFault;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.testkit.ManualScheduler;
import org.tallyring.topology.assignment.Assignment;
import org.tallyring.topology.planning.RangeLoads;
import org.tallyring.topology.planning.Reason;

/** Tests the controller against the in-memory coordination, on one thread and in virtual time. */
final class ControllerTest {

  private static final int RANGES = 64;
  private static final Duration GRACE = Duration.ofSeconds(3);
  private static final Duration MOMENT = Duration.ofMillis(1);
  private static final Instant DECIDED_AT = Instant.ofEpochSecond(1_000_000_000);

  private final ManualScheduler time = new ManualScheduler();
  private final InMemoryCluster cluster = new InMemoryCluster();
  private long incarnations;
  private int movesAtOnce = RANGES;
  private Duration probationStep = Duration.ZERO;
  private Optional<RangeLoads> loads = Optional.empty();
  private Runnable onMeasure = () -> {};

  /** A shard process, optionally with a controller. */
  private final class Process {
    final String id;
    final InMemoryCoordination coordination = cluster.connect(RANGES, time);
    final int weight;
    long incarnation;

    Process(String id, int weight) {
      this.id = id;
      this.weight = weight;
    }

    Process join() {
      incarnation = ++incarnations;
      return suspect();
    }

    Process suspect(Process... silent) {
      coordination
          .membership()
          .join(
              Member.newBuilder()
                  .setStorageFormat(StorageFormat.OLDEST_WRITTEN)
                  .setId(id)
                  .setWeight(weight)
                  .setIncarnation(incarnation)
                  .addAllSuspectedIncarnations(
                      Stream.of(silent).map(peer -> peer.incarnation).toList())
                  .build());
      return this;
    }

    Controller control(int expectedMembers) {
      Controller controller = controller(id, coordination, expectedMembers);
      controller.start();
      return controller;
    }
  }

  private Controller controller(String id, InMemoryCoordination coordination, int expectedMembers) {
    return new Controller(
        id,
        coordination,
        new ControllerSettings(GRACE, expectedMembers, movesAtOnce),
        () -> {
          onMeasure.run();
          return CompletableFuture.completedFuture(loads);
        },
        new ShardProbation(probationStep, time::nanoTime, shard -> false),
        () -> DECIDED_AT,
        time);
  }

  private Process shard(String id) {
    return new Process(id, 1).join();
  }

  /**
   * Three shards with a stable assignment. The first is the leader, and its grace period is over.
   */
  private List<Process> threeStableShards() {
    List<Process> shards = List.of(shard("shard-1"), shard("shard-2"), shard("shard-3"));
    shards.forEach(shard -> shard.control(3));
    time.advance(GRACE);
    assertThat(version()).isZero();
    return shards;
  }

  @Test
  void aShardThatFailsAgainGetsItsRangesBackLaterEachTime() {
    probationStep = ShardProbation.STEP;
    Process flapping = threeStableShards().get(2);
    List<Long> waits = new ArrayList<>();

    for (int i = 0; i < 6; i++) {
      flapping.coordination.membership().leave();
      time.advance(MOMENT);
      flapping.join();
      waits.add(secondsUntilAssigned(flapping));
    }
    time.advance(Duration.ofMinutes(6));
    flapping.coordination.membership().leave();
    time.advance(MOMENT);
    flapping.join();

    assertThat(waits).containsExactly(0L, 5L, 10L, 15L, 20L, 20L);
    assertThat(secondsUntilAssigned(flapping)).isZero();
  }

  @Test
  void aProbationEndsWhenTheOthersAreNoMajority() {
    probationStep = ShardProbation.STEP;
    List<Process> shards = threeStableShards();
    shards.get(0).suspect(shards.get(2));
    shards.get(1).suspect(shards.get(2));
    time.advance(MOMENT);
    shards.get(0).suspect();
    shards.get(1).suspect();
    time.advance(MOMENT);
    assertThat(load()).containsOnlyKeys("shard-1", "shard-2");

    shards.get(1).coordination.membership().leave();
    time.advance(MOMENT);

    assertThat(load()).containsOnlyKeys("shard-1", "shard-3");
  }

  private long secondsUntilAssigned(Process shard) {
    long seconds = 0;
    for (time.advance(MOMENT); !owners().contains(shard.id) && seconds < 60; seconds++) {
      time.advance(Duration.ofSeconds(1));
    }
    return seconds;
  }

  private int version() {
    return cluster.assignment().version();
  }

  private List<String> owners() {
    return cluster.assignment().value().getOwnersList();
  }

  private Map<String, Integer> load() {
    return Assignment.of(owners()).load();
  }

  /** Maps each range whose owner has changed to its new owner. */
  private Map<Integer, String> moved(List<String> before) {
    Map<Integer, String> moved = new TreeMap<>();
    for (int range = 0; range < RANGES; range++) {
      if (!owners().get(range).equals(before.get(range))) {
        moved.put(range, owners().get(range));
      }
    }
    return moved;
  }

  private static AssignmentTarget allTo(String owner) {
    return AssignmentTarget.newBuilder()
        .addAllOwners(Collections.nCopies(RANGES, owner))
        .setDecidedBy("test")
        .build();
  }

  @Test
  void assignsANewClusterOnceTheExpectedShardsHaveJoined() {
    shard("shard-1").control(3);
    shard("shard-2");
    time.advance(GRACE.minus(MOMENT));
    assertThat(version()).isEqualTo(Versioned.ABSENT);

    shard("shard-3");
    time.runAll();
    assertThat(version()).isZero();
    assertThat(load()).hasSize(3).allSatisfy((shard, ranges) -> assertThat(ranges).isIn(21, 22));
    time.advance(GRACE.multipliedBy(2));
    assertThat(version()).isZero();
  }

  @Test
  void replacesASuspectedControllerAndReturnsItsShareWhenItResponds() {
    List<Process> shards = threeStableShards();
    shards.get(0).coordination.holdViews();

    shards.get(1).suspect(shards.get(0));
    shards.get(2).suspect(shards.get(0));
    time.runAll();
    assertThat(load()).containsOnlyKeys("shard-2", "shard-3");
    assertThat(cluster.assignment().value().getDecidedBy()).isEqualTo("shard-2");

    shards.get(0).coordination.releaseViews();
    shards.get(1).suspect();
    time.runAll();
    assertThat(load()).containsOnlyKeys("shard-1", "shard-2", "shard-3");
  }

  @Test
  void assignsANewClusterWithTooFewShardsAfterTheGracePeriod() {
    shard("shard-1").control(3);
    shard("shard-2");
    time.advance(GRACE.minus(MOMENT));
    assertThat(version()).isEqualTo(Versioned.ABSENT);

    time.advance(MOMENT);
    assertThat(load()).containsOnly(Map.entry("shard-1", 32), Map.entry("shard-2", 32));
  }

  @Test
  void anAssignmentRecordsItsControllerAndReason() {
    shard("shard-1").control(1);
    time.runAll();

    assertThat(cluster.assignment().value().getDecidedBy()).isEqualTo("shard-1");
    assertThat(cluster.assignment().value().getReason()).isEqualTo("64 of 64 ranges get an owner");
  }

  @Test
  void waitsForAMissingOwnerDuringTheGracePeriod() {
    cluster.assign(allTo("shard-2"));
    shard("shard-1").control(1);
    time.advance(GRACE.minus(MOMENT));
    assertThat(owners()).containsOnly("shard-2");

    shard("shard-2");
    time.runAll();
    assertThat(load()).containsOnly(Map.entry("shard-1", 32), Map.entry("shard-2", 32));
  }

  @Test
  void evictsAMissingOwnerAfterTheGracePeriod() {
    cluster.assign(allTo("shard-2"));
    shard("shard-1").control(1);
    time.advance(GRACE.minus(MOMENT));
    assertThat(owners()).containsOnly("shard-2");

    time.advance(MOMENT);
    assertThat(owners()).containsOnly("shard-1");
  }

  @Test
  void aDeadShardIsEvictedAtOnceAndInOnePass() {
    List<Process> shards = threeStableShards();
    List<String> before = owners();
    shards.get(2).coordination.expire();
    time.runAll();

    assertThat(version()).isEqualTo(1);
    assertThat(load()).containsOnly(Map.entry("shard-1", 32), Map.entry("shard-2", 32));
    assertThat(moved(before).keySet()).allMatch(range -> before.get(range).equals("shard-3"));
  }

  @Test
  void twoShardsThatDieTogetherAreEvictedInOnePass() {
    List<Process> shards = threeStableShards();
    shards.get(1).coordination.expire();
    shards.get(2).coordination.expire();
    time.runAll();

    assertThat(version()).isEqualTo(1);
    assertThat(owners()).containsOnly("shard-1");
  }

  @Test
  void aShardThatRestartsBeforeItsSessionEndsMovesNothing() {
    List<Process> shards = threeStableShards();
    shards.get(2).coordination.suspend();
    shard("shard-3");
    time.advance(GRACE);

    assertThat(version()).isZero();
  }

  @Test
  void aShardThatJoinsTakesItsShareAndNothingElseMoves() {
    threeStableShards();
    List<String> before = owners();
    shard("shard-4");
    time.runAll();

    assertThat(version()).isEqualTo(1);
    assertThat(moved(before)).hasSize(RANGES / 4).containsValue("shard-4");
    assertThat(moved(before).values()).containsOnly("shard-4");
  }

  @Test
  void sharesFollowWeights() {
    new Process("shard-1", 2).join().control(3);
    new Process("shard-2", 1).join();
    new Process("shard-3", 0).join();
    time.runAll();

    assertThat(load())
        .containsOnly(Map.entry("shard-1", 32), Map.entry("shard-2", 16), Map.entry("shard-3", 16));
  }

  @Test
  void ignoresAMemberWithAnInvalidWeight() {
    shard("shard-1").control(1);
    new Process("shard-2", 101).join();
    time.runAll();

    assertThat(owners()).containsOnly("shard-1");
  }

  @Test
  void keepsTheAssignmentWhenNoShardIsLive() {
    Process shard = shard("shard-1");
    shard.control(1);
    time.runAll();
    shard.coordination.membership().leave();
    time.advance(GRACE.multipliedBy(2));

    assertThat(owners()).containsOnly("shard-1");
    assertThat(version()).isZero();
  }

  @Test
  void rebuildsAnAssignmentWithTheWrongRangeCount() {
    cluster.assign(AssignmentTarget.newBuilder().addOwners("shard-1").addOwners("gone").build());
    shard("shard-1").control(1);
    time.runAll();

    assertThat(owners()).hasSize(RANGES).containsOnly("shard-1");
  }

  @Test
  void aDisconnectedControllerDoesNotPlan() {
    List<Process> shards = threeStableShards();
    InMemoryCoordination leader = shards.get(0).coordination;
    cluster.electEverybody();
    shards.get(1).coordination.suspend();
    leader.suspend();
    shards.get(2).coordination.close();
    time.advance(GRACE.multipliedBy(2));
    assertThat(version()).isZero();

    leader.resume();
    time.runAll();
    assertThat(version()).isEqualTo(1);
    assertThat(load()).containsOnlyKeys("shard-1", "shard-2");
  }

  @Test
  void aLostSessionRestartsTheGracePeriod() {
    List<Process> shards = threeStableShards();
    // All disconnect and lose their sessions; the first reconnects first.
    shards.forEach(shard -> shard.coordination.suspend());
    shards.forEach(shard -> shard.coordination.expire());
    time.advance(GRACE);
    shards.get(0).coordination.resume();
    time.advance(GRACE.minus(MOMENT));
    assertThat(version()).isZero();
    shards.get(1).coordination.resume();
    time.advance(GRACE.minus(MOMENT));
    assertThat(version()).as("the majority's return restarts it again").isZero();
    time.advance(MOMENT);

    assertThat(version()).isEqualTo(1);
    assertThat(load()).containsOnlyKeys("shard-1", "shard-2");
  }

  @Test
  void theGracePeriodRepeatsWhileMostOwnersAreMissing() {
    List<Process> shards = threeStableShards();
    shards.forEach(shard -> shard.coordination.expire());
    time.runAll();
    shards.get(0).coordination.resume();
    time.advance(GRACE.multipliedBy(4).minus(MOMENT));
    assertThat(version()).isZero();

    time.advance(MOMENT);
    assertThat(owners()).containsOnly("shard-1");
  }

  @Test
  void aCrashLoopCannotExtendTheGracePeriodForever() {
    List<Process> shards = threeStableShards();
    shards.forEach(shard -> shard.coordination.expire());
    time.runAll();
    shards.get(0).coordination.resume();
    for (int crash = 0; crash < 20; crash++) {
      time.advance(GRACE.dividedBy(4));
      shards.get(1).coordination.resume();
      time.advance(GRACE.dividedBy(4));
      shards.get(1).coordination.expire();
    }

    assertThat(owners()).doesNotContain("shard-3");
  }

  @Test
  void nothingMovesIfAllShardsRejoinWithinTheGracePeriod() {
    List<Process> shards = threeStableShards();
    shards.forEach(shard -> shard.coordination.expire());
    time.runAll();
    for (Process shard : shards) {
      shard.coordination.resume();
      time.advance(GRACE.dividedBy(4));
    }
    time.advance(GRACE);

    assertThat(version()).isZero();
  }

  @Test
  void aNewControllerEvictsItsDeadPredecessor() {
    List<Process> shards = threeStableShards();
    shards.get(0).coordination.expire();
    time.runAll();

    assertThat(version()).isEqualTo(1);
    assertThat(cluster.assignment().value().getDecidedBy()).isEqualTo("shard-2");
    assertThat(load()).containsOnlyKeys("shard-2", "shard-3");
  }

  @Test
  void splitBrainControllersWriteOneAssignment() {
    cluster.electEverybody();
    List<Process> shards = threeStableShards();
    List<String> before = owners();
    shards.get(2).coordination.expire();
    time.runAll();

    assertThat(version()).isEqualTo(1);
    assertThat(load()).containsOnly(Map.entry("shard-1", 32), Map.entry("shard-2", 32));
    assertThat(moved(before).keySet()).allMatch(range -> before.get(range).equals("shard-3"));
  }

  @Test
  void replansFromTheStoredAssignmentAfterAConflict() {
    List<Process> shards = threeStableShards();
    InMemoryCoordination leader = shards.get(0).coordination;
    cluster
        .assignments()
        .happensBeforeNext(() -> {
          // The view hides the concurrent assignment, so only a read can find it.
          leader.holdViews();
          cluster.assign(allTo("shard-2"));
        });
    shards.get(2).coordination.expire();
    time.runAll();

    // The concurrent version 1 gave all ranges to shard-2, and half of them moved back.
    assertThat(version()).isEqualTo(2);
    assertThat(cluster.assignment().value().getReason())
        .isEqualTo("32 of 64 ranges move to even out the load");
    leader.releaseViews();
    time.runAll();
    assertThat(version()).isEqualTo(2);
  }

  @Test
  void resolvesAnAmbiguousWriteByReadingBack() {
    for (InjectedFault fault : InjectedFault.values()) {
      InMemoryCluster fresh = new InMemoryCluster();
      InMemoryCoordination coordination = fresh.connect(RANGES, time);
      coordination
          .membership()
          .join(
              Member.newBuilder()
                  .setStorageFormat(StorageFormat.OLDEST_WRITTEN)
                  .setId("shard-1")
                  .setIncarnation(1)
                  .build());
      controller("shard-1", coordination, 1).start();
      fresh.assignments().failNext(fault);
      time.runAll();

      assertThat(fresh.assignment().version()).as(fault.name()).isZero();
      assertThat(fresh.assignment().value().getOwnersList())
          .as(fault.name())
          .hasSize(RANGES)
          .containsOnly("shard-1");
    }
  }

  @Test
  void retriesAFailedRead() {
    List<Process> shards = threeStableShards();
    InMemoryCoordination leader = shards.get(0).coordination;
    cluster.electEverybody();
    List.of(shards.get(1), shards.get(2)).forEach(shard -> shard.coordination.close());
    // The leader disconnects between planning and the response to its write.
    cluster.assignments().happensBeforeNext(leader::suspend);
    cluster.assignments().failNext(InjectedFault.REQUEST_LOST);
    time.advance(Duration.ofSeconds(5));
    assertThat(version()).isZero();

    leader.resume();
    time.advance(Duration.ofSeconds(1));
    assertThat(version()).isEqualTo(1);
    assertThat(owners()).containsOnly("shard-1");
  }

  @Test
  void aClosedControllerDoesNotPlan() {
    Process shard = shard("shard-1");
    Controller controller = shard.control(1);
    Process other = shard("shard-2");
    time.advance(GRACE);
    int before = version();
    controller.close();
    other.coordination.expire();
    time.advance(GRACE.multipliedBy(2));
    assertThat(version()).isEqualTo(before);

    Process next = shard("shard-3");
    next.control(1);
    time.advance(GRACE.multipliedBy(2));
    assertThat(version()).as("its candidacy lives as long as its session").isEqualTo(before);
    shard.coordination.close();
    time.runAll();
    assertThat(owners()).containsOnly("shard-3");
  }

  @Test
  void convergesToFairSharesAfterRandomFaults() {
    for (long seed = 0; seed < 40; seed++) {
      Random random = new Random(seed);
      ControllerTest world = new ControllerTest();
      List<Process> shards = new ArrayList<>();
      for (int step = 0; step < 60; step++) {
        world.step(random, shards, step);
        world.time.advance(Duration.ofMillis(random.nextInt(1500)));
      }
      if (shards.isEmpty()) {
        shards.add(world.started("shard-last"));
      }
      shards.forEach(shard -> shard.coordination.resume());
      world.time.advance(GRACE.multipliedBy(5));

      int maxRanges = (RANGES * 11 + shards.size() * 10 - 1) / (shards.size() * 10);
      assertThat(world.load().keySet())
          .as("seed %d", seed)
          .isEqualTo(Set.copyOf(shards.stream().map(shard -> shard.id).toList()));
      assertThat(world.load().values())
          .as("seed %d", seed)
          .allSatisfy(ranges -> assertThat(ranges).isBetween(RANGES / shards.size(), maxRanges));
      assertThat(world.owners()).as("seed %d", seed).doesNotContain("");
    }
  }

  /** Completes up to {@code atMost} moves, lowest range id first. */
  private void completeMoves(int atMost) {
    int left = atMost;
    for (int range = 0; range < RANGES; range++) {
      String owner = owners().get(range);
      RangeRecord record = cluster.ranges().record(range);
      if (left > 0 && !(record.getOwner().equals(owner) && record.getServing())) {
        cluster
            .ranges()
            .tamper(
                range,
                before ->
                    before.toBuilder()
                        .setEpoch(before.getEpoch() + 1)
                        .setOwner(owner)
                        .setServing(true)
                        .build());
        left--;
      }
    }
    time.runAll();
  }

  /** Three shards that serve their ranges, with a limit on concurrent moves. */
  private List<Process> threeShardsServing(int maxMoves) {
    movesAtOnce = maxMoves;
    List<Process> shards = threeStableShards();
    completeMoves(RANGES);
    return shards;
  }

  private void drain(Process via, String shard) {
    CompletableFuture<Integer> request = new Drains(via.coordination).add(shard);
    time.runAll();
    assertThat(request).isCompleted();
  }

  @Test
  void limitsConcurrentMovesBetweenLiveShards() {
    threeShardsServing(4);
    List<String> before = owners();
    shard("shard-4");
    time.runAll();
    assertThat(moved(before)).hasSize(4);
    assertThat(cluster.assignment().value().getReason())
        .isEqualTo("4 of 64 ranges move to even out the load; 12 more will follow");

    completeMoves(3);
    assertThat(moved(before)).hasSize(7);
    time.advance(GRACE);
    assertThat(moved(before)).as("nothing arrives, nothing moves").hasSize(7);
    while (moved(before).size() < RANGES / 4) {
      completeMoves(2);
    }
    completeMoves(RANGES);
    assertThat(moved(before)).hasSize(RANGES / 4);
    assertThat(moved(before).values()).containsOnly("shard-4");
  }

  @Test
  void evictsADeadShardDespiteTheMoveLimit() {
    List<Process> shards = threeShardsServing(2);
    shard("shard-4");
    time.runAll();
    shards.get(2).coordination.expire();
    time.runAll();

    assertThat(owners()).doesNotContain("shard-3");
  }

  @Test
  void aDrainedShardHandsOffAllRangesAndReceivesNone() {
    List<Process> shards = threeShardsServing(8);
    List<String> before = owners();
    drain(shards.get(2), "shard-2");
    assertThat(moved(before)).hasSize(8);
    while (load().containsKey("shard-2")) {
      completeMoves(5);
    }
    completeMoves(RANGES);

    assertThat(load()).containsOnly(Map.entry("shard-1", 32), Map.entry("shard-3", 32));
    assertThat(moved(before).keySet()).allMatch(range -> before.get(range).equals("shard-2"));
    assertThat(view().rangesOwnedOrAssigned("shard-2")).isZero();
    shards.get(0).coordination.expire();
    time.runAll();
    assertThat(owners()).as("not even those of a dead shard").containsOnly("shard-3");
  }

  private ClusterView view() {
    return cluster.connect(RANGES, time).view();
  }

  @Test
  void aDrainContinuesAfterAControllerFailover() {
    List<Process> shards = threeShardsServing(4);
    Process fourth = shard("shard-4");
    while (view().rangesOwnedOrAssigned("shard-4") < RANGES / 4) {
      completeMoves(RANGES);
    }
    fourth.control(3);
    time.advance(GRACE);
    drain(shards.get(1), "shard-2");
    completeMoves(3);
    List<String> before = owners();
    shards.get(0).coordination.expire();
    time.runAll();
    assertThat(cluster.assignment().value().getDecidedBy()).isEqualTo("shard-2");
    while (load().containsKey("shard-2")) {
      completeMoves(4);
    }

    assertThat(load()).containsOnly(Map.entry("shard-3", 32), Map.entry("shard-4", 32));
    assertThat(moved(before).keySet())
        .allMatch(range -> Set.of("shard-1", "shard-2").contains(before.get(range)));
  }

  @Test
  void aDrainedShardRegainsItsShareAfterARestart() {
    List<Process> shards = threeShardsServing(8);
    drain(shards.get(0), "shard-2");
    while (load().containsKey("shard-2")) {
      completeMoves(8);
    }
    shards.get(1).coordination.close();
    time.advance(GRACE);
    assertThat(load()).doesNotContainKey("shard-2");

    shard("shard-2");
    for (int i = 0; i < 4; i++) {
      completeMoves(RANGES);
    }
    assertThat(load()).hasSize(3).containsEntry("shard-2", 21);
    assertThat(cluster.assignment().value().getDrainsList()).isEmpty();
  }

  @Test
  void aDrainOutlivesALostSessionOfTheDrainedShard() {
    List<Process> shards = threeShardsServing(8);
    drain(shards.get(0), "shard-2");
    shards.get(1).coordination.expire();
    time.runAll();
    assertThat(load()).doesNotContainKey("shard-2");
    shards.get(1).coordination.resume();
    completeMoves(RANGES);
    time.advance(GRACE);

    assertThat(load()).doesNotContainKey("shard-2");
  }

  @Test
  void boundsTheRetainedDrainRequestsAndDecisions() {
    threeShardsServing(RANGES);
    for (int i = 0; i < PlanningInput.MAX_DEPARTED_DRAINS + 8; i++) {
      Process visitor = shard("visitor-" + i);
      time.runAll();
      completeMoves(RANGES);
      drain(visitor, visitor.id);
      completeMoves(RANGES);
      visitor.coordination.close();
      time.runAll();
    }
    shard("shard-4");
    time.runAll();
    assertThat(cluster.assignment().value().getDrainsList())
        .hasSize(PlanningInput.MAX_DEPARTED_DRAINS)
        .extracting(Drain::getShardId)
        .contains("visitor-39")
        .doesNotContain("visitor-0");
    assertThat(cluster.assignment().value().getDecisionsList())
        .hasSize(PlanningInput.MAX_DECISIONS);
  }

  @Test
  void movesOnlyTheDeadShardsRangesWhenAllOthersAreDraining() {
    List<Process> shards = threeShardsServing(8);
    drain(shards.get(0), "shard-1");
    drain(shards.get(0), "shard-2");
    List<String> before = owners();
    // All shards are stopped at once: the last one's drain request is rejected, but it can still
    // die.
    shards.get(2).coordination.close();
    completeMoves(RANGES);
    time.advance(GRACE);

    assertThat(owners()).doesNotContain("shard-3");
    assertThat(moved(before).keySet()).allMatch(range -> before.get(range).equals("shard-3"));
  }

  /** Puts nearly all traffic on the ranges of one shard. */
  private void heat(String shard) {
    long[] rates = new long[RANGES];
    for (int range = 0; range < RANGES; range++) {
      rates[range] = owners().get(range).equals(shard) ? 10_000 : 100;
    }
    loads = Optional.of(RangeLoads.of(rates, new long[RANGES]));
  }

  @Test
  void spreadsHeavyRangesAFewAtATimeWhenStable() {
    threeShardsServing(4);
    heat("shard-1");
    List<String> before = owners();
    time.advance(Duration.ofSeconds(11));
    assertThat(moved(before)).hasSize(4);
    assertThat(cluster.assignment().value().getReason())
        .isEqualTo("4 of 64 ranges move to separate heavy ranges");
    time.advance(Duration.ofSeconds(60));
    assertThat(moved(before)).as("while they are on the way").hasSize(4);
    assertThat(load().values()).allSatisfy(ranges -> assertThat(ranges).isIn(21, 22));
  }

  @Test
  void nothingMovesWhenLoadsAreUnknownOrEven() {
    threeShardsServing(4);
    int before = version();
    time.advance(Duration.ofSeconds(30));
    assertThat(version()).isEqualTo(before);
    long[] rates = new long[RANGES];
    Arrays.fill(rates, 10_000);
    loads = Optional.of(RangeLoads.of(rates, new long[RANGES]));
    time.advance(Duration.ofSeconds(30));
    assertThat(version()).isEqualTo(before);
  }

  private Rebalancing rebalance(Controller controller, boolean dryRun) {
    CompletableFuture<Rebalancing> result = controller.rebalance(dryRun);
    time.runAll();
    return result.join();
  }

  @Test
  void aDryRunShowsMovesAndChangesNothing() {
    movesAtOnce = 4;
    Controller controller = shard("shard-1").control(1);
    shard("shard-2");
    time.advance(GRACE);
    completeMoves(RANGES);
    heat("shard-1");
    int before = version();

    Rebalancing dry = rebalance(controller, true);
    assertThat(dry.plan().moves()).hasSize(4).allMatch(move -> move.reason() == Reason.HEAVY);
    assertThat(dry.loadsKnown()).isTrue();
    assertThat(dry.moving()).isZero();
    assertThat(dry.decisions())
        .last()
        .satisfies(decision -> {
          assertThat(decision.getDecidedBy()).isEqualTo("shard-1");
          assertThat(decision.getDecisionTime().getSeconds())
              .isEqualTo(DECIDED_AT.getEpochSecond());
        });
    assertThat(version()).isEqualTo(before);

    Rebalancing done = rebalance(controller, false);
    assertThat(done.plan()).isEqualTo(dry.plan());
    assertThat(version()).isEqualTo(before + 1);
    Rebalancing next = rebalance(controller, false);
    assertThat(next.plan().moves()).isEmpty();
    assertThat(next.moving()).isEqualTo(4);
    assertThat(next.loadsKnown()).isFalse();
  }

  @Test
  void aNonLeaderRejectsARebalance() {
    Process first = shard("shard-1");
    first.control(1);
    Controller second = shard("shard-2").control(1);
    time.advance(GRACE);
    CompletableFuture<Rebalancing> result = second.rebalance(false);
    time.runAll();

    assertThat(result).isCompletedExceptionally();
    assertThat(result.handle((done, failure) -> Errors.reasonOf(failure)))
        .isCompletedWithValue(ErrorReason.ERROR_REASON_NOT_READY);
  }

  private Process started(String id) {
    Process shard = shard(id);
    shard.control(3);
    return shard;
  }

  private void step(Random random, List<Process> shards, int step) {
    if (shards.size() < 2) {
      shards.add(started("shard-" + step));
      return;
    }
    int chosen = random.nextInt(shards.size());
    InMemoryCoordination coordination = shards.get(chosen).coordination;
    switch (random.nextInt(7)) {
      case 0 -> shards.add(started("shard-" + step));
      case 1 -> shards.remove(chosen).coordination.close();
      case 2 -> coordination.suspend();
      case 3 -> coordination.expire();
      case 4 -> coordination.resume();
      case 5 -> cluster.assignments().failNext(InjectedFault.values()[random.nextInt(3)]);
      default -> cluster.assignments().happensBeforeNext(() -> cluster.assign(allTo("shard-0")));
    }
  }

  @Test
  void assignsNoRangeToAnOutdatedShard() {
    Process first = shard("shard-1");
    first.control(1);
    cluster.connect(RANGES, time).membership().join(Member.newBuilder().setId("old").build());
    time.advance(GRACE.multipliedBy(2));

    assertThat(load()).isEqualTo(Map.of("shard-1", RANGES));
    assertThat(first.coordination.watch().view().otherEligibleShards("shard-1")).isEmpty();
  }

  @Test
  void measuresAgainAfterAnError() {
    threeStableShards();
    Error bug = new NoClassDefFoundError("a bug");
    onMeasure =
        () -> {
          throw bug;
        };

    for (int round = 0; round < 2; round++) {
      assertThat(catchThrowable(() -> time.advance(Duration.ofSeconds(20)))).isSameAs(bug);
    }
  }
}
