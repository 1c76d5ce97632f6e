package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.chaos.ChaosRun;
import org.tallyring.systemtests.chaos.DecidingWrites;
import org.tallyring.systemtests.chaos.Fault;
import org.tallyring.systemtests.chaos.GeneratedTraffic;
import org.tallyring.systemtests.chaos.MovingProducts;
import org.tallyring.systemtests.chaos.PartialRequests;
import org.tallyring.systemtests.chaos.RecoveredRows;
import org.tallyring.systemtests.chaos.RestBatches;
import org.tallyring.systemtests.chaos.SentJournal;
import org.tallyring.systemtests.chaos.SingleCalls;
import org.tallyring.systemtests.chaos.Workload;
import org.tallyring.systemtests.cluster.ProcessCluster;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;

/**
 * A short chaos run on three nodes: kills the controller, injects brief faults in an order that the
 * seed determines, and ends with a gray fault. {@link LongChaosIT} has the other faults.
 */
@Tag(Tier.CLUSTERS)
final class ChaosIT {

  /** Faults that end within a few seconds. */
  private static final List<Fault> BRIEF_FAULTS =
      List.of(
          Fault.BOUNCE_SHARD,
          Fault.FREEZE_MACHINE,
          Fault.PARTITION_MACHINE,
          Fault.CUT_SHARD_FROM_ZOOKEEPER,
          Fault.CUT_SHARD_FROM_BOOKIES,
          Fault.CUT_CLIENTS_FROM_SHARD,
          Fault.PAUSE_SHARD_BRIEFLY,
          Fault.PAUSE_SHARD_PAST_LEASE,
          Fault.OVERLOAD,
          Fault.WIPE_CACHES,
          Fault.CORRUPT_CACHES);

  /** The longest write gap for a fault of one machine, on cores that three cold JVMs share. */
  private static final Duration GAP_MARGIN = Duration.ofSeconds(15);

  private static final String NAMESPACE = "shop";

  /** At twice this rate, the write gaps on two slow cores come close to their bound. */
  private static final int PER_SECOND = 500;

  @RegisterExtension static final Processes processes = new Processes();

  // It takes over 10 minutes on two slow cores.
  @Timeout(value = 20, unit = TimeUnit.MINUTES)
  @Test
  void everyIncrementCountsOnceDespiteFaults() {
    long seed = Seed.get();
    try (ProcessCluster cluster =
            ProcessCluster.startNodes(processes, Map.of(), ProcessCluster.RANGES);
        SentJournal journal = new SentJournal(processes.directory().resolve("sent.tsv"));
        Workload load =
            Workload.on(cluster, NAMESPACE, journal, new GeneratedTraffic(seed), seed, PER_SECOND);
        PartialRequests partial = new PartialRequests(cluster.api(), seed);
        SingleCalls single = new SingleCalls(cluster.aggregators(), seed);
        RecoveredRows recovered = new RecoveredRows(cluster.api(), seed);
        RestBatches batches = new RestBatches(cluster.aggregators(), seed);
        DecidingWrites deciding = new DecidingWrites(cluster, seed);
        MovingProducts moving = new MovingProducts(cluster, seed);
        ChaosRun run = new ChaosRun(cluster, load, journal, NAMESPACE, List.of(), seed)) {
      run.gapMargins(GAP_MARGIN, GAP_MARGIN);
      run.awaitWarm();
      run.inject(Fault.KILL_CONTROLLER);
      assertThat(cluster.shards())
          .anySatisfy(shard ->
              assertThat(cluster.role(shard).stderr())
                  .containsPattern(
                      "failover of shard-.: voted at .* planned at .* served at \\d+ ms"));
      run.injectEach(BRIEF_FAULTS);
      run.inject(Fault.CUT_SHARD_FROM_PEERS);
      assertThat(run.finish()).as("differences (seed %d)", seed).isEmpty();
      partial.finish();
      single.finish();
      recovered.finish();
      batches.finish();
      deciding.finish();
      moving.finish();
    }
  }
}
