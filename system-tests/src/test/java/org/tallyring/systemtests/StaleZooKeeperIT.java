package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.cluster.ProcessCluster;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** Restores an outdated copy of ZooKeeper's data under a running multi-process cluster. */
@Tag(Tier.CLUSTERS)
final class StaleZooKeeperIT {

  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  @RegisterExtension static final Processes processes = new Processes();

  @Test
  void shardsAndBookiesStopAndTheNewestCopyHasEveryIncrement() throws IOException {
    try (ProcessCluster cluster = ProcessCluster.startOfRanges(processes, 4)) {
      String zooKeeper = cluster.zookeepers().get(0);
      Path roles = processes.directory().resolve("data-of-roles");
      Path data = roles.resolve(zooKeeper);
      Path older = data.resolveSibling("older");
      Path newest = data.resolveSibling("newest");
      copy(data, older);
      List<Long> copied = generations(roles);
      run(cluster, "namespace", "create", "shop");
      run(cluster, "record", "lamp", "--namespace", "shop", "--delta", "42");
      // Adds a ledger, which need not be on every bookie.
      run(cluster, "snapshot", "create", "monday", "--namespace", "shop");
      // A bookie notices an old copy only once it has raised its generation, which it does
      // periodically.
      await("every bookie to raise its generation")
          .atMost(TIMEOUT)
          .until(
              () -> generations(roles),
              now -> IntStream.range(0, now.size()).allMatch(i -> now.get(i) > copied.get(i)));

      cluster.stop(zooKeeper);
      Files.move(data, newest);
      Files.move(older, data);
      cluster.restart(zooKeeper);

      for (String shard : cluster.shards()) {
        assertStops(cluster, shard, "has an older copy of cluster");
      }
      for (int i = 1; i <= ProcessCluster.BOOKIES; i++) {
        assertStops(cluster, "bookie-" + i, "metadata is older than the data of bookie");
      }
      cluster.restart("bookie-1");
      assertStops(cluster, "bookie-1", "not started: ZooKeeper's metadata is older");

      // As the runbook says: stop all processes, then replace the data.
      cluster.stop("aggregator");
      cluster.stop(zooKeeper);
      Files.move(data, older);
      Files.move(newest, data);
      cluster.startAll();

      assertThat(run(cluster, "count", "lamp", "--namespace", "shop", "--output", "tsv"))
          .isEqualTo("lamp\t42\n");
      assertThat(run(cluster, "verify")).contains(" 0 mismatches");
    }
  }

  private static List<Long> generations(Path roles) throws IOException {
    List<Long> generations = new ArrayList<>();
    for (int i = 1; i <= ProcessCluster.BOOKIES; i++) {
      Path file = roles.resolve("bookie-" + i).resolve("metadata-generation");
      String text = Files.exists(file) ? Files.readString(file).strip() : "";
      generations.add(text.isEmpty() ? 0 : Long.parseLong(text));
    }
    return generations;
  }

  private static void assertStops(ProcessCluster cluster, String name, String message) {
    assertThat(cluster.role(name).awaitExit(TIMEOUT)).as(name).isEqualTo(1);
    assertThat(cluster.role(name).stderr()).contains(message);
  }

  private static String run(ProcessCluster cluster, String command, String... arguments) {
    Tally.Outcome outcome = cluster.tally().run(command, arguments);
    assertThat(outcome.exitCode()).as(outcome.stderr()).isZero();
    return outcome.stdout();
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> tree = Files.walk(from)) {
      for (Path path : tree.toList()) {
        Files.copy(path, to.resolve(from.relativize(path)));
      }
    }
  }
}
