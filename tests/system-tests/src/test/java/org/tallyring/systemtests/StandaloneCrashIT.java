package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.dataset.DataSelection;
import org.tallyring.systemtests.dataset.DataSet;
import org.tallyring.systemtests.dataset.Generators;
import org.tallyring.systemtests.dataset.PublicDataSet;
import org.tallyring.systemtests.driver.Figures;
import org.tallyring.systemtests.driver.LineFeed;
import org.tallyring.systemtests.driver.ReplayTotals;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.driver.TruthChecks;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;

/** Kills and restarts the whole cluster during an import. */
final class StandaloneCrashIT {

  /** Large enough that batches of the second third are still in flight at the kill. */
  private static final DataSet SET =
      DataSelection.choose(Generators.activity(150_000), PublicDataSet.HIGGS);

  private static final int THIRD = SET.validRows() / 3;

  @RegisterExtension static final Processes processes = new Processes();

  @Test
  void anImportSurvivesAClusterCrashAndCountsOnce() {
    try (Standalone cluster = Standalone.start(processes)) {
      Tally tally = cluster.tally();
      TallyProcess replay = tally.startReplayOfStdin(SET, SET.namespace());
      LineFeed feed = new LineFeed(SET, replay.stdin());
      feed.allow(THIRD);
      awaitIncrements(cluster, THIRD / 2);

      // The second third is in flight at the kill; the last third cannot have been counted.
      feed.allow(THIRD);
      awaitIncrements(cluster, THIRD + 1_000);
      long counted = cluster.api().increments();
      cluster.process().kill9();
      long died = System.nanoTime();
      feed.allowAll();
      assertThat(counted).as("counted at the kill").isBetween(1L, 2L * THIRD);
      assertThat(replay.isAlive()).as("the replay goes on without the cluster").isTrue();

      cluster.restart();
      long ready = System.nanoTime();
      Tally.Outcome outcome = tally.outcome(replay, Duration.ofSeconds(90));

      Figures.print(
          "standalone killed with %d of %d increments counted: ready again after %d ms, replay done"
              + " after %d ms",
          counted, SET.validRows(), millis(died, ready), millis(died, System.nanoTime()));
      Figures.print("standalone killed: the replay ended with: %s", outcome.lastLine());
      assertThat(outcome.exitCode()).as(outcome.stderr()).isZero();
      assertThat(feed.isDone()).as("the whole file was read").isTrue();
      assertThat(ReplayTotals.of(outcome))
          .as("what the client sends again is no duplicate")
          .isEqualTo(new ReplayTotals(SET.validRows(), 0, 0));
      TruthChecks checks = new TruthChecks(tally, cluster.api(), processes.directory());
      checks.assertEveryCount(SET, SET.namespace(), 1);
      checks.assertTop20(SET, SET.namespace());
    }
  }

  private static void awaitIncrements(Standalone cluster, long atLeast) {
    await(atLeast + " increments")
        .pollInterval(Duration.ofMillis(10))
        .until(() -> cluster.api().increments() >= atLeast);
  }

  private static long millis(long from, long to) {
    return (to - from) / 1_000_000;
  }
}
