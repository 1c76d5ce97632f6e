package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.dataset.DataSelection;
import org.tallyring.systemtests.dataset.DataSet;
import org.tallyring.systemtests.dataset.Generators;
import org.tallyring.systemtests.dataset.PublicDataSet;
import org.tallyring.systemtests.driver.Figures;
import org.tallyring.systemtests.driver.ReplayTotals;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.driver.TruthChecks;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.systemtests.proxy.CuttingProxy;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;

/** Checks that a file counts once, although clients import it concurrently or retry. */
@Tag(Tier.EXTENDED)
final class TwoClientsIT {

  /** About 1.4 MB of requests, which do not fit into ten early connections. */
  private static final DataSet SET =
      DataSelection.choose(Generators.activity(150_000), PublicDataSet.HIGGS);

  private static final Duration REPLAY_TIMEOUT = Duration.ofSeconds(90);

  @RegisterExtension static final Processes processes = new Processes();

  @SuppressWarnings("NullAway.Init")
  @AutoClose
  private static Standalone cluster;

  @BeforeAll
  static void startCluster() {
    cluster = Standalone.forDataSets(processes);
  }

  @Test
  void aFileReplayedByTwoClientsAtOnceCountsOnce() {
    Tally tally = cluster.tally();
    List<TallyProcess> replays =
        List.of(tally.startReplay(SET, "twice"), tally.startReplay(SET, "twice"));
    long recorded = 0;
    for (TallyProcess replay : replays) {
      Tally.Outcome outcome = tally.outcome(replay, REPLAY_TIMEOUT);
      assertThat(outcome.exitCode()).as(outcome.stderr()).isZero();
      recorded += ReplayTotals.of(outcome).recorded();
    }
    assertThat(recorded).isEqualTo(SET.validRows());
    new TruthChecks(tally, cluster.api(), processes.directory()).assertEveryCount(SET, "twice", 1);
  }

  @Test
  void aClientWhoseConnectionsAreCutCountsOnce() {
    long seed = Seed.get();
    Tally tally = cluster.tally();
    try (CuttingProxy proxy = new CuttingProxy(seed)) {
      TallyProcess replay = tally.startReplayThrough(proxy.port(), SET, "once");
      Tally.Outcome outcome = tally.outcome(replay, REPLAY_TIMEOUT);

      Figures.print(
          "connections cut %d times (seed %d): %s", proxy.cuts(), seed, outcome.lastLine());
      assertThat(outcome.exitCode()).as(outcome.stderr()).isZero();
      assertThat(proxy.cuts()).as("cuts (seed %d)", seed).isGreaterThanOrEqualTo(10);
      assertThat(ReplayTotals.of(outcome))
          .as("what the client sends again is no duplicate")
          .isEqualTo(new ReplayTotals(SET.validRows(), 0, 0));
      new TruthChecks(tally, cluster.api(), processes.directory()).assertEveryCount(SET, "once", 1);
    }
  }
}
