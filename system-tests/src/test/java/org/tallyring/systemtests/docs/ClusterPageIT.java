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
import org.tallyring.testkit.Prerequisites;
import org.tallyring.testkit.Tier;

/** Runs the cluster setup guide, which adds, replaces and removes nodes under load. */
@Tag(Tier.CLUSTERS)
final class ClusterPageIT {

  /** The ports of that cluster, as offsets from the aggregator's. */
  private static final int[] OFFSETS = {0, 1, 20, 120, 130, 140, 200, 201, 301, 400, 401};

  @RegisterExtension static final Processes processes = new Processes();

  @Test
  void everyBlockPrintsTheDocumentedOutput() throws IOException {
    Prerequisites.loopbackNetwork();
    Scenes scenes = Scenes.of("guides/cluster.md");
    assertThat(scenes.size()).isEqualTo(9);
    scenes.run(
        processes,
        Map.of(
            "PATH",
            BuildPaths.root().resolve("deploy/bin") + ":" + System.getenv("PATH"),
            "PORT",
            Integer.toString(Ports.base(OFFSETS)),
            // With C2, new JVMs on a few cores would spend most of their time compiling.
            "TALLY_JAVA_OPTS",
            "-Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 " + Processes.quickStart()));
  }
}
