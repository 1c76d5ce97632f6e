package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.proto.v1.RangeOwnership;
import org.tallyring.systemtests.cluster.ProcessCluster;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Tier;

/** Overload of all nodes must not look like a fault of one. */
@Tag(Tier.SOAK)
final class SaturationIT {

  private static final Duration LOAD = Duration.ofMinutes(10);

  @RegisterExtension static final Processes processes = new Processes();

  @Test
  @Timeout(value = 20, unit = TimeUnit.MINUTES)
  void fullLoadMovesNoRange() {
    try (ProcessCluster cluster =
        ProcessCluster.startNodes(processes, Map.of(), ProcessCluster.RANGES)) {
      await().until(() -> cluster.tally().run("status").exitCode() == 0);
      List<Long> epochs = epochs(cluster);

      // Uniform keys, because the controller moves hot ranges on purpose.
      TallyProcess load =
          cluster
              .tally()
              .begin(
                  "bench",
                  "--seconds=" + LOAD.toSeconds(),
                  "--skew=0",
                  "--keys=200000",
                  "--threads=" + Runtime.getRuntime().availableProcessors());

      assertThat(load.awaitExit(LOAD.plusMinutes(5))).as(load.stderr()).isZero();
      assertThat(epochs(cluster)).isEqualTo(epochs);
    }
  }

  private static List<Long> epochs(ProcessCluster cluster) {
    return cluster.api().topology().getRangesList().stream().map(RangeOwnership::getEpoch).toList();
  }
}
