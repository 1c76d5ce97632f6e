package org.tallyring.shardserver.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.shardserver.ownership.term.RangeSettings;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;

/** Steps the wall clocks of simulated shards in both directions. */
final class ClockSimulationTest {

  private static final Duration BOUND = Duration.ofSeconds(25);

  @Test
  void noIdOrSessionExpiresAndTimeReturnsUnderFaults() {
    for (int i = 0; i < (Tier.isSoak() ? 200 : 3); i++) {
      FaultRun.runWithClockSteps(Seed.get() + i);
    }
  }

  @ParameterizedTest
  @CsvSource({"2,48", "3,20000", "3,-1", "5,48"})
  void oneWrongClockStampsNothingEvenAfterARestart(int shards, int hours) {
    Simulations.run(
        Seed.get(),
        "ClockSimulationTest",
        timeline -> {
          SimulatedCluster cluster =
              new SimulatedCluster(timeline, shards, 8, RangeSettings.DEFAULT);
          Workload workload = new Workload(cluster, 3);
          cluster.awaitSettled(BOUND);
          workload.fill();
          workload.verify(BOUND);
          SimulatedShard wrong = timeline.oneOf(cluster.running());
          timeline.clockErrors.put(wrong.id, Duration.ofHours(hours).toMillis());
          assertRightTime(cluster, workload);

          cluster.restart(wrong);
          cluster.awaitSettled(BOUND);
          assertRightTime(cluster, workload);
          assertThat(cluster.running())
              .filteredOn(each -> each.process.clock().isSkewed())
              .containsExactly(cluster.shard(wrong.id));
        });
  }

  private static void assertRightTime(SimulatedCluster cluster, Workload workload) {
    long start = cluster.timeline.millis();
    workload.fill();
    workload.verify(BOUND);
    assertThat(
            cluster.running().stream()
                .flatMap(each -> each.shard.ranges().all().stream())
                .map(range -> range.time().millis()))
        .hasSize(cluster.rangeCount)
        .allSatisfy(
            millis -> assertThat(millis).isBetween(start - 100, cluster.timeline.millis() + 100));
  }
}
