package org.tallyring.shardserver.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.failure.LinkFaults;
import org.tallyring.shardserver.ownership.meter.RangeState;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;

/** Breaks the links of one shard halfway, and requires progress while they are broken. */
final class LinkSimulationTest {

  private static final int SEEDS = Tier.isSoak() ? 100 : 1;
  private static final int RANGES = 16;
  private static final Duration FAULT = ofSeconds(40);

  /** Until then, only silence counts as a fault. */
  private static final Duration WARM_UP = ofSeconds(31);

  private enum Fault {
    CUT_LINK(5),
    CUT_ONE_DIRECTION(5),
    REFUSED_CALLS(5),
    CUT_FROM_BOOKIES(5),
    CUT_FROM_ZOOKEEPER(5),
    PACKET_LOSS(7),
    FLAPPING(5);

    /** When the ranges must have left the shard, or the other end of its link. */
    final int boundSeconds;

    Fault(int boundSeconds) {
      this.boundSeconds = boundSeconds;
    }
  }

  static Stream<Arguments> faults() {
    return Stream.of(3, 5)
        .flatMap(shards -> Stream.of(Fault.values()).map(fault -> Arguments.of(shards, fault)));
  }

  @ParameterizedTest
  @MethodSource("faults")
  void theRangesMoveOnceToShardsThatWorkWithEachOther(int shards, Fault fault) {
    run(shards, run -> run.survive(fault, /* atController= */ true));
    run(shards, run -> run.survive(fault, /* atController= */ false));
  }

  /** These seeds select a shard that is the assigned monitor of only one other. */
  @ParameterizedTest
  @ValueSource(longs = {90417, 52013})
  void aShardWhoseCallsAreAllRefusedDoesNotBlameThePeerThatItMonitors(long seed) {
    Simulations.run(
        seed,
        "LinkSimulationTest",
        timeline -> new Run(timeline, 5).survive(Fault.REFUSED_CALLS, /* atController= */ false));
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 5})
  void delaysOnAllLinksMoveNothing(int shards) {
    run(
        shards,
        run -> {
          List<SimulatedShard> all = run.cluster.running();
          all.forEach(from -> all.forEach(to -> run.losePackets(from, to)));
          run.requireNoMoves(FAULT);
        });
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 5})
  void anOverloadedShardWhoseOwnCallsAreLateTooKeepsItsRanges(int shards) {
    run(
        shards,
        run -> {
          SimulatedShard slow = run.timeline.oneOf(run.cluster.running());
          run.cluster.running().forEach(other -> run.losePackets(slow, other));
          run.cluster.running().forEach(other -> run.losePackets(other, slow));
          run.requireNoMoves(FAULT);
        });
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 5})
  void frequentPausesOfOneShardMoveNothing(int shards) {
    run(
        shards,
        run -> {
          SimulatedProcess process = run.timeline.oneOf(run.cluster.running()).process;
          run.repeat(ofMillis(910), () -> process.pause(ofMillis(350)));
          run.requireNoMoves(FAULT);
        });
  }

  @Test
  void aShardThatReconnectsLateAfterAnOutageOfZooKeeperKeepsItsRanges() {
    run(
        3,
        run -> {
          SimulatedProcess zooKeeper = run.cluster.zooKeeper.port.process;
          run.cluster.running().forEach(each -> Run.cut(each.process, zooKeeper, ofSeconds(1)));
          Run.cut(run.timeline.oneOf(run.cluster.running()).process, zooKeeper, ofSeconds(5));
          run.requireNoMoves(FAULT);
        });
  }

  @Test
  void aFlappingShardIsNotReadyBetweenItsOutages() {
    run(
        3,
        run -> {
          List<SimulatedShard> peers = new ArrayList<>(run.cluster.running());
          SimulatedShard flapping = peers.remove(0);
          run.inject(Fault.FLAPPING, flapping, peers);
          run.timeline.runFor(ofSeconds(6));
          for (int check = 0; check < 24; check++) {
            run.timeline.runFor(ofMillis(500));
            assertThat(flapping.shard.isReady()).as("check %d", check).isFalse();
          }
          run.timeline.runUntil(
              flapping.shard::isReady, FAULT.multipliedBy(2), () -> "it is still not ready");
        });
  }

  @Test
  void aShardThatRejoinsWithANewSessionIsNotReadyOnProbation() {
    run(
        3,
        run -> {
          List<SimulatedShard> peers = new ArrayList<>(run.cluster.running());
          SimulatedShard away = peers.remove(0);
          peers.forEach(peer -> Run.cut(away.process, peer.process, ofSeconds(15)));
          Run.cut(away.process, run.cluster.zooKeeper.port.process, ofSeconds(15));
          run.timeline.runFor(ofSeconds(15));
          run.timeline.runUntil(
              () -> peers.get(0).coordination.watch().view().members().size() == 3,
              FAULT,
              () -> "it has not rejoined");
          for (int check = 0; check < 8; check++) {
            run.timeline.runFor(ofMillis(500));
            assertThat(away.shard.isReady()).as("check %d", check).isFalse();
          }
          run.timeline.runUntil(away.shard::isReady, FAULT, () -> "it is still not ready");
        });
  }

  @Test
  void aHandOffToAShardThatLosesZooKeeperDoesNotWaitForItsSession() {
    run(3, Run::abandonHandOff);
  }

  private static void run(int shards, Consumer<Run> scenario) {
    for (int i = 0; i < SEEDS; i++) {
      Simulations.run(
          Seed.get() + i,
          "LinkSimulationTest",
          timeline -> scenario.accept(new Run(timeline, shards)));
    }
  }

  private static final class Run {
    final Timeline timeline;
    final SimulatedCluster cluster;
    final Workload workload;

    Run(Timeline timeline, int shards) {
      this.timeline = timeline;
      cluster =
          new SimulatedCluster(
              timeline, shards, RANGES, SimulatedCluster.settings(1L << 20, 1L << 30));
      workload = new Workload(cluster, 3);
      cluster.awaitSettled(WARM_UP);
      timeline.runFor(WARM_UP);
      workload.startNewMix();
    }

    void survive(Fault fault, boolean atController) {
      List<SimulatedShard> peers = new ArrayList<>(cluster.running());
      SimulatedShard controller = cluster.shard(view().controller());
      peers.remove(controller);
      SimulatedShard target = atController ? controller : timeline.oneOf(peers);
      peers.add(controller);
      peers.remove(target);
      List<SimulatedShard> ends = inject(fault, target, peers);

      Duration elapsed =
          timeline.runUntil(
              () -> ends.stream().anyMatch(this::hasNoRanges) && areAllRangesServed(),
              ofSeconds(fault.boundSeconds),
              () -> "the ranges are at " + view().assignment().value().getOwnersList());
      requireNoMoves(FAULT.dividedBy(2).minus(elapsed));
      assertThat(cluster.running()).filteredOn(this::hasNoRanges).hasSize(1).isSubsetOf(ends);
      // The aggregator now stands for one on a node that cannot reach the removed shard.
      ends.stream()
          .filter(this::hasNoRanges)
          .forEach(end -> cut(cluster.aggregator.process, end.process, FAULT.dividedBy(2)));
      workload.stop();
      workload.fill();
      Duration start = Duration.ofNanos(timeline.nanos());
      // Producers also try the shard with the outdated view. Meanwhile the other shards go idle,
      // and date their rankings only after a long poll.
      workload.verify(ofSeconds(fault == Fault.CUT_FROM_ZOOKEEPER ? 4 : 2));
      requireNoMoves(FAULT.dividedBy(2).minusNanos(timeline.nanos()).plus(start));

      long epochs = epochs();
      cluster.awaitSettled(FaultRun.BALANCE_BOUND);
      assertThat(epochs() - epochs).as("moves back").isEqualTo(RANGES / cluster.running().size());
      timeline.runUntil(
          () -> new LinkFaults(view()).brokenLinks().isEmpty(),
          ofSeconds(1),
          () -> "a link is bad");
    }

    void abandonHandOff() {
      SimulatedShard target = cluster.addShard();
      // A hand-off takes a few milliseconds, so a poll would miss it.
      long deadline = timeline.nanos() + ofSeconds(10).toNanos();
      while (areAllRangesHeld()) {
        assertThat(timeline.step(deadline)).as("a hand-off begins").isTrue();
      }
      cut(target.process, cluster.zooKeeper.port.process, FAULT);

      timeline.runUntil(this::areAllRangesHeld, ofMillis(3_500), () -> "a range is not served");

      assertThat(view().registered()).containsKey(target.id);
      timeline.runFor(FAULT);
      workload.stop();
      cluster.awaitSettled(FaultRun.BALANCE_BOUND);
      workload.fill();
      workload.verify(ofSeconds(2));
    }

    private boolean areAllRangesHeld() {
      return cluster.running().stream()
              .flatMap(each -> each.shard.ranges().all().stream())
              .filter(range -> range.state() == RangeState.SERVING)
              .count()
          == RANGES;
    }

    /** Returns the shards of which one must lose its ranges. */
    private List<SimulatedShard> inject(
        Fault fault, SimulatedShard target, List<SimulatedShard> peers) {
      SimulatedShard peer = timeline.oneOf(peers);
      timeline.trace.note("fault: %s at %s, with %s", fault.name(), target.id, peer.id);
      switch (fault) {
        case CUT_LINK -> cut(target.process, peer.process, FAULT);
        case CUT_ONE_DIRECTION -> target.process.linkTo(peer.process).cut(FAULT);
        case REFUSED_CALLS ->
            peers.forEach(each -> target.process.linkTo(each.process).refuse(FAULT));
        case CUT_FROM_BOOKIES -> cut(target.process, cluster.bookies.process, FAULT);
        case CUT_FROM_ZOOKEEPER -> cut(target.process, cluster.zooKeeper.port.process, FAULT);
        case PACKET_LOSS -> {
          peers.forEach(each -> losePackets(target, each));
          peers.forEach(each -> losePackets(each, target));
        }
        case FLAPPING ->
            repeat(
                ofSeconds(6),
                () -> {
                  peers.forEach(each -> cut(target.process, each.process, ofSeconds(3)));
                  cut(target.process, cluster.zooKeeper.port.process, ofSeconds(3));
                });
      }
      return fault == Fault.CUT_LINK || fault == Fault.CUT_ONE_DIRECTION
          ? List.of(target, peer)
          : List.of(target);
    }

    private static void cut(SimulatedProcess one, SimulatedProcess other, Duration time) {
      one.linkTo(other).cut(time);
      other.linkTo(one).cut(time);
    }

    /** Delays some messages by TCP's shortest retransmission timeout. */
    void losePackets(SimulatedShard from, SimulatedShard to) {
      from.process.linkTo(to.process).lose(0.15, ofMillis(200), FAULT);
    }

    /** Repeats an action for the duration of a fault. */
    void repeat(Duration interval, Runnable action) {
      for (Duration at = Duration.ZERO; at.compareTo(FAULT) < 0; at = at.plus(interval)) {
        timeline.after(at, action);
      }
    }

    void requireNoMoves(Duration time) {
      long before = epochs();
      timeline.runFor(time);
      assertThat(epochs()).as("the sum of the epochs").isEqualTo(before);
    }

    private boolean hasNoRanges(SimulatedShard shard) {
      return view().rangesOwnedOrAssigned(shard.id) == 0;
    }

    private boolean areAllRangesServed() {
      return view().ranges().stream().allMatch(RangeRecord::getServing);
    }

    private long epochs() {
      return view().ranges().stream().mapToLong(RangeRecord::getEpoch).sum();
    }

    private ClusterView view() {
      return cluster.zooKeeper.view();
    }
  }
}
