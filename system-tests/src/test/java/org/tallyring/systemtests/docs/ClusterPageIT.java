package org.tallyring.systemtests.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.systemtests.process.Ports;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** Runs the cluster setup guide, which starts eight processes. */
@Tag(Tier.INTEGRATIONS)
final class ClusterPageIT {

  /** The ports of that cluster, as offsets from the aggregator's. */
  private static final int[] OFFSETS = {
    0, 1, 2, 3, 20, 140, 200, 201, 202, 301, 302, 303, 400, 401, 402
  };

  @RegisterExtension static final Processes processes = new Processes();

  @Test
  void everyBlockPrintsTheDocumentedOutput() throws IOException {
    Scenes scenes = Scenes.of("guides/cluster.md");
    assertThat(scenes.size()).isEqualTo(3);
    scenes.run(
        processes,
        Map.of(
            "PATH",
            BuildPaths.root().resolve("deploy/bin") + ":" + System.getenv("PATH"),
            "PORT",
            Integer.toString(Ports.base(OFFSETS)),
            // With C2, eight new JVMs on a few cores would spend most of their time compiling.
            "TALLY_JAVA_OPTS",
            "-Xmx200m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 " + Processes.quickStart()));
  }
}
