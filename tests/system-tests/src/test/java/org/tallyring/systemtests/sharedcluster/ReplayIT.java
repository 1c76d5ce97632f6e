package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.testkit.Waits.TIMEOUT;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.dataset.DataSelection;
import org.tallyring.systemtests.dataset.DataSet;
import org.tallyring.systemtests.dataset.Generators;
import org.tallyring.systemtests.driver.Figures;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.driver.TruthChecks;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** Imports each data set into a standalone cluster and checks the exact counts. */
@Tag(Tier.EXTENDED)
final class ReplayIT {

  @RegisterExtension static final Processes processes = new Processes();

  @SuppressWarnings("NullAway.Init")
  @AutoClose
  private static Standalone cluster;

  @BeforeAll
  static void startCluster() {
    cluster = Standalone.forDataSets(processes);
  }

  static Stream<DataSet> sets() {
    return Stream.concat(
        Stream.of(
            Generators.activity(20_000),
            Generators.interactions(),
            Generators.edits(),
            Generators.accessLog(),
            Generators.sessions()),
        DataSelection.publicSets().stream());
  }

  @Test
  void anImportWithCreateRetainsItsDaysThoughItsFirstRowIsCurrent() throws IOException {
    Path file = file("k,t\na,%s\na,2019-03-01T10:00:00Z\n".formatted(Instant.now()));

    cluster.tally().replay(file, "old-created", "--key", "k", "--time", "t");

    assertThat(countOfOld("old-created", "day")).isEqualTo(1);
  }

  @Test
  void anotherImportPrintsTheCommandThatRetainsItsHistory() throws IOException {
    Tally tally = cluster.tally();
    tally.run("namespace", "create", "old-warned", "--metrics", "clicks");
    cluster.awaitNamespace("old-warned");
    String file = file("k,t\na,2019-03-01T10:00:00Z\n").toString();

    String warning =
        tally
            .run("replay", "--namespace", "old-warned", "--key", "k", "--time", "t", file)
            .stderr();

    assertThat(warning).contains("--retention day=", "--retention hour=");
    String command =
        warning.substring(warning.lastIndexOf("set old-warned"), warning.lastIndexOf('`'));
    tally.run("namespace", command.split(" "));
    tally.run("record", "a", "--namespace", "old-warned");
    assertThat(countOfOld("old-warned", "hour")).isEqualTo(1);
    assertThat(countOfOld("old-warned", "day")).isEqualTo(1);
  }

  private static Path file(String text) throws IOException {
    return Files.writeString(processes.directory().resolve("old.csv"), text);
  }

  private static long countOfOld(String namespace, String window) {
    return cluster
        .api()
        .get(
            "/v1/namespaces/%s/metrics/clicks/counts/a?window=%s&at=2019-03-01T10:00:00Z"
                .formatted(namespace, window))
        .body()
        .path("count")
        .asLong();
  }

  @ParameterizedTest
  @MethodSource("sets")
  void aReplayedFileIsCountedExactly(DataSet set) {
    Tally tally = cluster.tally();
    String namespace = set.namespace();
    tally.createArchive(set, namespace).assertSuccess();
    long startNanos = System.nanoTime();

    Tally.Outcome replay = tally.replay(set, namespace, TIMEOUT);

    double seconds = (System.nanoTime() - startNanos) / 1e9;
    Figures.print(
        "replay of %s: %.2f s including start-up, %.0f increments/s",
        namespace, seconds, set.validRows() / seconds);
    assertThat(replay.exitCode()).as(replay.stderr()).isEqualTo(set.replayExitCode());
    assertThat(replay.lastLine())
        .isEqualTo("recorded %d, duplicate 0, rejected %d", set.validRows(), set.invalidRows());
    TruthChecks checks = new TruthChecks(tally, cluster.api(), processes.directory());
    checks.assertEveryCount(set, namespace, 1);
    checks.assertTop20(set, namespace);
    checks.assertNamedWindows(set, namespace);
  }
}
