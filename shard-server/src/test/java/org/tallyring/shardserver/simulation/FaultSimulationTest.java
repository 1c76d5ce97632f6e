package org.tallyring.shardserver.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;

/** Runs the production shard and ranking collection under random faults. */
final class FaultSimulationTest {
  private static final int FAULTS = Tier.isSoak() ? 100_000 : 900;

  @Test
  void oneSeed() {
    FaultRun.run(Seed.get());
  }

  @Test
  @Timeout(value = 2, unit = TimeUnit.HOURS) // For a soak.
  void invariantsHoldUnderFaults() {
    Map<String, Long> counts = run(FAULTS);
    System.out.println(counts);

    assertThat(counts)
        .containsKeys(
            Producer.DUPLICATES,
            Producer.RESENT,
            Producer.REJECTIONS,
            SimulatedJournals.FILES,
            SimulatedJournals.FILE_QUERIES,
            SimulatedJournals.LOOKUPS,
            Workload.EVICTIONS,
            Reader.WITHHELD,
            Reader.WITHOUT_ZOOKEEPER,
            Reader.RANKINGS,
            Reader.FLOORS);
    assertThat(Faults.Kind.values()).allMatch(kind -> counts.containsKey(kind.name()));
  }

  private static Map<String, Long> run(int faults) {
    Map<String, Long> total = new TreeMap<>();
    for (int i = 0; i * FaultRun.FAULTS < faults; i++) {
      FaultRun.run(Seed.get() + i)
          .takeCounts()
          .forEach((name, count) -> total.merge(name, count, Long::sum));
    }
    return total;
  }
}
