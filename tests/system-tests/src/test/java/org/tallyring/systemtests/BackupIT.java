package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.dataset.DataSelection;
import org.tallyring.systemtests.dataset.DataSet;
import org.tallyring.systemtests.dataset.Generators;
import org.tallyring.systemtests.dataset.PublicDataSet;
import org.tallyring.systemtests.driver.LineFeed;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.driver.TruthChecks;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Tier;

/** Takes snapshots during writes, and restores them in place, from a file and from a backup. */
@Tag(Tier.EXTENDED)
final class BackupIT {

  private static final DataSet SET =
      DataSelection.choose(Generators.activity(40_000), PublicDataSet.BMS_WEBVIEW_2);

  @RegisterExtension static final Processes processes = new Processes();

  @Test
  void restoresEveryCountInPlaceAndIntoAnotherNamespace() {
    Path file = processes.directory().resolve("whole.tally");
    try (Standalone cluster = Standalone.start(processes)) {
      Tally tally = cluster.tally();
      TallyProcess replay = tally.startReplayOfStdin(SET, SET.namespace());
      LineFeed feed = new LineFeed(SET, replay.stdin());
      feed.allow(SET.validRows() / 2);
      await().until(() -> cluster.api().increments() >= SET.validRows() / 4);
      TallyProcess snapshot =
          tally.begin("snapshot", "create", "during", "--namespace", SET.namespace());
      // Feeds lines for as long as the command runs, so that writes overlap with the snapshot.
      await("the snapshot command to end")
          .pollInterval(Duration.ofMillis(20))
          .until(() -> {
            feed.allow(SET.validRows() / 1_000);
            return !snapshot.isAlive();
          });
      feed.allowAll();
      tally.outcome(snapshot, Duration.ZERO).assertSuccess();
      assertThat(tally.outcome(replay, Duration.ofSeconds(90)).exitCode()).isZero();
      tally.succeed("snapshot", "create", "whole", "--namespace", SET.namespace());
      assertThat(tally.run("snapshot", "export", "whole", "--to", file.toString()).exitCode())
          .isZero();

      // Restores the partial snapshot in place, then the complete one.
      assertThat(tally.run("snapshot", "restore", "during", "--replace").exitCode()).isZero();
      assertThat(tally.run("snapshot", "restore", "whole", "--replace").exitCode()).isZero();
      new TruthChecks(tally, cluster.api(), processes.directory())
          .assertEveryCount(SET, SET.namespace(), 1);

      cluster.process().kill9();
      cluster.restart();
      tally.succeed("snapshot", "restore", file.toString(), "--namespace", "elsewhere");
      TruthChecks checks = new TruthChecks(tally, cluster.api(), processes.directory());
      checks.assertEveryCount(SET, SET.namespace(), 1);

      String backup = processes.directory().resolve("backup").toString();
      tally.succeed("backup", "--to", backup);
      assertThat(tally.run("namespace", "delete", "elsewhere").exitCode()).isZero();
      cluster.awaitDefinition("elsewhere", listed -> listed.getName().isEmpty());
      tally.succeed("restore", backup, "--namespace", "default,elsewhere");
      checks.assertEveryCount(SET, "elsewhere", 1);
      checks.assertTop20(SET, "elsewhere");
    }
  }
}
