package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.proto.v1.RangeOwnership;
import org.tallyring.systemtests.chaos.ChaosRun;
import org.tallyring.systemtests.chaos.Fault;
import org.tallyring.systemtests.chaos.GeneratedTraffic;
import org.tallyring.systemtests.chaos.SentJournal;
import org.tallyring.systemtests.chaos.Workload;
import org.tallyring.systemtests.cluster.ProcessCluster;
import org.tallyring.systemtests.driver.Figures;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;

/**
 * Scales from three shards to five and down to two under load. Checks how many ranges move, how
 * balanced the shards are, and that every increment counts once. {@link OperatedClusterIT} adds and
 * removes one node.
 */
@Tag(Tier.SOAK)
final class ScaleIT {

  private static final List<Fault> STEPS =
      List.of(Fault.SCALE_OUT, Fault.SCALE_OUT, Fault.SCALE_IN, Fault.SCALE_IN, Fault.SCALE_IN);

  private static final String NAMESPACE = "shop";
  private static final double MAX_IMBALANCE = 1.1;

  @RegisterExtension static final Processes processes = new Processes();

  @Test
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  void aShardThatJoinsOrLeavesMovesItsShareAndNothingIsLost() {
    long seed = Seed.get();
    int rate = Integer.getInteger("chaos.rate", 1_000);
    try (ProcessCluster cluster = ProcessCluster.startWithLinks(processes, Map.of());
        SentJournal journal = new SentJournal(processes.directory().resolve("sent.tsv"));
        Workload load =
            Workload.on(cluster, NAMESPACE, journal, new GeneratedTraffic(seed), seed, rate);
        ChaosRun run = new ChaosRun(cluster, load, journal, NAMESPACE, List.of(), seed)) {
      run.quietPeriod(Duration.ofSeconds(1));
      run.awaitBalanced();
      Map<Integer, String> owners = owners(cluster);
      for (Fault step : STEPS) {
        int shardsBefore = cluster.shards().size();
        run.inject(step);
        run.awaitBalanced();
        Map<Integer, String> after = owners(cluster);
        int moved = moved(owners, after);
        assertBalancedWithMinimalMoves(after, shardsBefore, cluster.shards().size(), moved);
        owners = after;
      }
      assertThat(run.finish()).as("differences (seed %d)", seed).isEmpty();
    }
  }

  /** A leaving shard owned 1/N of the ranges, and a joining shard gets 1/(N+1). */
  private static void assertBalancedWithMinimalMoves(
      Map<Integer, String> owners, int shardsBefore, int shards, int moved) {
    Map<String, Integer> shares = new HashMap<>();
    owners.values().forEach(owner -> shares.merge(owner, 1, Integer::sum));
    int largest = Collections.max(shares.values());
    double average = (double) owners.size() / shards;
    Figures.print(
        "from %d to %d shards: %d of %d ranges moved, shares %s, the largest %.2f of the average",
        shardsBefore, shards, moved, owners.size(), shares.values(), largest / average);
    assertThat(shares).hasSize(shards);
    assertThat(largest).isLessThanOrEqualTo((int) Math.ceil(MAX_IMBALANCE * average));
    double share = (double) owners.size() / Math.max(shards, shardsBefore);
    assertThat(moved).isBetween((int) (share / MAX_IMBALANCE), (int) Math.ceil(share * 1.25));
  }

  private static int moved(Map<Integer, String> before, Map<Integer, String> after) {
    return (int)
        after.entrySet().stream()
            .filter(range -> !Objects.equals(before.get(range.getKey()), range.getValue()))
            .count();
  }

  private static Map<Integer, String> owners(ProcessCluster cluster) {
    Map<Integer, String> owners = new HashMap<>();
    for (RangeOwnership range : cluster.api().topology().getRangesList()) {
      owners.put(range.getRangeId(), range.getOwner());
    }
    return owners;
  }
}
