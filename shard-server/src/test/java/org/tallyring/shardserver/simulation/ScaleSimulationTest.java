package org.tallyring.shardserver.simulation;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;

/** Counts the work of large clusters, bounds its growth, and prints the rows of the manual. */
@Tag(Tier.EXTENDED)
final class ScaleSimulationTest {
  private static final Duration BOUND = ofSeconds(60);
  private static final int IDLE_SECONDS = Tier.isSoak() ? 60 : 10;

  /** The counters of one scenario. A range moves each time that its epoch rises. */
  private record Cost(Map<String, Long> counts, long moves, Duration time) {
    long of(String name) {
      return counts.getOrDefault(name, 0L);
    }
  }

  static Stream<Arguments> sizes() {
    return Stream.of(arguments(3, 64), arguments(30, 256), arguments(100, 1024))
        .limit(Tier.isSoak() ? 3 : 2);
  }

  @ParameterizedTest
  @MethodSource("sizes")
  void workGrowsNoFasterThanTheCluster(int shards, int ranges) {
    Simulations.run(
        Seed.get(),
        "ScaleSimulationTest",
        timeline -> {
          SimulatedCluster cluster =
              new SimulatedCluster(
                  timeline, shards, ranges, SimulatedCluster.settings(64L << 20, 1L << 30));
          Workload workload = new Workload(cluster, 2);
          cluster.awaitSettled(BOUND);
          workload.fill();
          timeline.runFor(ofSeconds(15));
          idle(cluster, shards);
          restart(cluster, cluster.running().subList(0, Tier.isSoak() ? shards : 1));
          join(cluster, shards);
          // New peers have the longest failure timeout at first.
          timeline.runFor(ofSeconds(11));
          loseZone(cluster);
          workload.verify(BOUND);
        });
  }

  private static void idle(SimulatedCluster cluster, int shards) {
    Cost cost = measure(cluster, "idle", () -> cluster.timeline.runFor(ofSeconds(IDLE_SECONDS)));

    assertThat(cost.moves()).isZero();
    assertThat(cost.of(SimulatedCoordination.WRITES)).isZero();
    // Each shard has three monitors, and a few monitor fewer than the two peers that they need.
    assertThat(
            cost.of(SimulatedPeers.HEARTBEATS)
                + cost.of(SimulatedPeers.CALLS)
                + cost.of(SimulatedAggregator.POLLS))
        .isLessThan(24L * shards * IDLE_SECONDS);
  }

  private static void loseZone(SimulatedCluster cluster) {
    List<SimulatedShard> zone = cluster.zone("a");
    long owned = rangesOf(cluster, zone);

    Cost cost = measure(cluster, "lost zone", () -> zone.forEach(SimulatedShard::powerOff));

    assertThat(cost.moves()).isEqualTo(owned);
    assertThat(cost.time())
        .as("virtual time, well below the session timeout")
        .isLessThan(ofSeconds(2));
    assertLinear(cost, zone.size());
  }

  private static void restart(SimulatedCluster cluster, List<SimulatedShard> shards) {
    long share = cluster.rangeCount / cluster.running().size() + 1L;

    Cost cost =
        measure(
            cluster,
            "restart of " + shards.size(),
            () -> {
              for (SimulatedShard each : shards) {
                stop(cluster, each);
                cluster.timeline.runFor(ofSeconds(1));
                cluster.restart(each);
                cluster.awaitSettled(BOUND);
              }
            });

    assertThat(cost.moves()).isLessThanOrEqualTo(2 * share * shards.size());
    assertLinear(cost, shards.size());
  }

  private static void join(SimulatedCluster cluster, int shards) {
    Cost cost = measure(cluster, "join", cluster::addShard);

    assertThat(cost.moves()).isEqualTo(cluster.rangeCount / (shards + 1));
    assertLinear(cost, 1);
    stop(cluster, cluster.running().get(shards));
  }

  /** A move writes the assignment at most once, and its range's record twice. */
  private static void assertLinear(Cost cost, int changedShards) {
    assertThat(cost.of(SimulatedCoordination.WRITES))
        .isLessThanOrEqualTo(3 * cost.moves() + 8L * changedShards);
  }

  private static void stop(SimulatedCluster cluster, SimulatedShard shard) {
    cluster.timeline.runUntil(
        shard.terminate()::isDone, BOUND, () -> shard.id + " has not stopped");
  }

  private static long rangesOf(SimulatedCluster cluster, List<SimulatedShard> shards) {
    return shards.stream()
        .mapToLong(each -> cluster.zooKeeper.view().rangesOwnedOrAssigned(each.id))
        .sum();
  }

  private static long epochs(SimulatedCluster cluster) {
    return cluster.zooKeeper.view().ranges().stream().mapToLong(RangeRecord::getEpoch).sum();
  }

  private static Cost measure(SimulatedCluster cluster, String name, Runnable scenario) {
    Timeline timeline = cluster.timeline;
    int shards = cluster.running().size();
    long epochs = epochs(cluster);
    long start = timeline.nanos();
    timeline.trace.takeCounts();
    scenario.run();
    cluster.awaitSettled(BOUND);
    Cost cost =
        new Cost(
            timeline.trace.takeCounts(),
            epochs(cluster) - epochs,
            Duration.ofNanos(timeline.nanos() - start));
    System.out.println(shards + " shards, " + name + ": " + cost);
    return cost;
  }
}
