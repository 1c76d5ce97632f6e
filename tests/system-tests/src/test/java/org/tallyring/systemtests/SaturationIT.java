package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.proto.v1.RangeOwnership;
import org.tallyring.systemtests.cluster.GeneratedCluster;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Tier;

/** Overload of all nodes must not look like a fault of one, with the shipped defaults. */
@Tag(Tier.SOAK)
final class SaturationIT {

  private static final Duration LOAD = Duration.ofMinutes(10);
  private static final int RANGES = 64;

  @RegisterExtension static final Processes processes = new Processes();

  @Test
  @Timeout(value = 20, unit = TimeUnit.MINUTES)
  void fullLoadMovesNoRange() throws IOException {
    GeneratedCluster cluster =
        new GeneratedCluster(processes, "cluster", "--nodes=127.0.0.1,127.0.0.2,127.0.0.3");
    List<TallyProcess> nodes = new ArrayList<>();
    for (String node : List.of("node-1", "node-2", "node-3")) {
      Path config = cluster.directory().resolve(node + ".conf");
      Files.writeString(
          config, Files.readString(config).replace("ranges = 4", "ranges = " + RANGES));
      nodes.add(launch(node, List.of("node", "--config=" + config)));
    }
    nodes.forEach(node -> node.awaitOutput("is ready", GeneratedCluster.TIMEOUT));
    cluster.awaitHealthy(1);
    List<Long> epochs = epochs(cluster);
    assertThat(epochs).hasSize(RANGES);

    // Uniform keys, because the controller moves hot ranges on purpose.
    List<String> bench =
        new ArrayList<>(
            List.of(
                "bench",
                "--server=" + cluster.address(1),
                "--seconds=" + LOAD.toSeconds(),
                "--skew=0",
                "--keys=200000",
                "--threads=" + Runtime.getRuntime().availableProcessors()));
    bench.addAll(cluster.security().options());
    TallyProcess load = launch("bench", bench);

    assertThat(load.awaitExit(LOAD.plusMinutes(5))).as(load.stderr()).isZero();
    assertThat(epochs(cluster)).isEqualTo(epochs);
  }

  /** Pauses depend on the garbage collector, so this test needs the launcher's JVM options. */
  private static TallyProcess launch(String name, List<String> arguments) {
    List<String> command = new ArrayList<>(arguments);
    command.add(0, BuildPaths.root().resolve("deploy/bin/tally").toString());
    return processes.startProgram(name, command, Map.of());
  }

  private static List<Long> epochs(GeneratedCluster cluster) {
    try (ClusterApi api = new ClusterApi(cluster.address(1), cluster.security().credentials())) {
      return api.topology().getRangesList().stream().map(RangeOwnership::getEpoch).toList();
    }
  }
}
