package org.tallyring.shardserver.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;

import java.time.Duration;
import java.util.List;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.controller.ShardProbation;
import org.tallyring.shardserver.coordination.ClusterView;

/** One seed's run: rounds of overlapping faults under load, each followed by a full check. */
final class FaultRun {
  private static final int ROUNDS = 3;
  private static final int PHASES_PER_ROUND = 2;
  private static final int FAULTS_PER_PHASE = 10;
  static final int FAULTS = ROUNDS * PHASES_PER_ROUND * FAULTS_PER_PHASE;

  /** Covers a session timeout, a call's timeout, the grace period and the longest backoff. */
  private static final Duration RECOVERY_BOUND = ofSeconds(25);

  /** Also covers the time until a link's score has decayed, and the longest probation. */
  static final Duration BALANCE_BOUND =
      RECOVERY_BOUND
          .plusSeconds(11)
          .plus(ShardProbation.STEP.multipliedBy(ShardProbation.MAX_STEPS));

  private final Timeline timeline;
  private final SimulatedCluster cluster;
  private final Workload workload;
  private final Faults faults;

  private final boolean clocksStep;
  private ClusterView view;

  private FaultRun(Timeline timeline, long seed, boolean clocksStep) {
    this.clocksStep = clocksStep;
    this.timeline = timeline;
    boolean large = seed % 40 == 0;
    int shards = large ? 30 : timeline.oneOf(List.of(2, 3, 3, 3, 4, 6));
    int ranges = large ? 64 : timeline.oneOf(List.of(2, 4, 4, 8));
    timeline.trace.note("%d shards, %d ranges", shards, ranges);
    cluster =
        new SimulatedCluster(
            timeline,
            shards,
            ranges,
            SimulatedCluster.settings(
                timeline.oneOf(List.of(1L, 2_000L, 1L << 20)),
                timeline.oneOf(List.of(500L, 4_000L, 1L << 30))));
    // Only a ranking of over 1,000 keys has a floor.
    workload = new Workload(cluster, seed % 15 == 10 ? 1_280 / ranges : 3);
    if (seed % 3 == 2) {
      workload.keepEvicting(cluster);
    }
    faults = new Faults(cluster, workload);
    view = cluster.zooKeeper.view();
  }

  /** Returns the trace, or fails with the command that replays the run. */
  static Trace run(long seed) {
    return Simulations.run(
        seed, "FaultSimulationTest#oneSeed", timeline -> new FaultRun(timeline, seed, false).run());
  }

  /** As {@link #run(long)}, while some or all wall clocks step. */
  static void runWithClockSteps(long seed) {
    Simulations.run(
        seed, "ClockSimulationTest", timeline -> new FaultRun(timeline, seed, true).run());
  }

  private void run() {
    cluster.zooKeeper.listen(next -> {
      workload.followMoves(view, next);
      view = next;
    });
    cluster.awaitSettled(RECOVERY_BOUND);
    if (timeline.random.nextInt(4) > 0) {
      // Failure detectors use their longest timeout at first.
      timeline.runFor(ofSeconds(timeline.oneOf(List.of(11, 31))));
    }
    if (clocksStep) {
      // A cluster without any stored time has to believe its clocks.
      workload.fill();
      workload.verify(RECOVERY_BOUND);
    }
    for (int i = 0; i < ROUNDS; i++) {
      round();
    }
  }

  private void round() {
    for (int i = 0; i < PHASES_PER_ROUND; i++) {
      phase();
    }
    timeline.clockErrors.replaceAll((id, error) -> 0L);
    timeline.runUntil(faults::haveEnded, ofSeconds(90), () -> "a shard has not stopped");
    timeline.setStallProbability(0);
    timeline.trace.note("all faults have ended");
    cluster.awaitWritable(RECOVERY_BOUND);
    cluster.awaitSettled(BALANCE_BOUND);
    workload.stop();
    workload.verify(RECOVERY_BOUND);
    timeline.runUntil(
        () -> cluster.journalLeadMillis() < ShardClock.MIN_RETURN_MILLIS,
        RECOVERY_BOUND,
        () -> "journal time has not returned");
  }

  /** Injects faults of a new mix, under a new load. */
  private void phase() {
    timeline.setStallProbability(timeline.oneOf(List.of(0.0, 0.001, 0.01)));
    workload.startNewMix();
    faults.chooseMix();
    Duration maxInterval = ofMillis(timeline.oneOf(List.of(200, 800, 2_500)));
    for (int injected = 0; injected < FAULTS_PER_PHASE; injected += faults.inject() ? 1 : 0) {
      timeline.runFor(timeline.upTo(maxInterval));
      if (clocksStep && timeline.random.nextInt(3) == 0) {
        long error = Duration.ofHours(timeline.oneOf(List.of(0, -1, 48, 20_000))).toMillis();
        boolean all = timeline.random.nextBoolean();
        cluster.running().stream()
            .filter(each -> all || timeline.random.nextBoolean())
            .forEach(each -> timeline.clockErrors.put(each.id, error));
      }
    }
  }
}
