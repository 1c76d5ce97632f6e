package org.tallyring.systemtests.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.process.Ports;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** Runs a standalone through windows, strategies, a crash and a restore, and checks the output. */
@Tag(Tier.SOAK)
final class StrategiesDrillIT {

  @RegisterExtension static final Processes processes = new Processes();

  @Test
  void everyBlockPrintsTheDocumentedOutput() throws IOException {
    Scenes scenes = Scenes.of("../tests/system-tests/src/test/resources/drills/strategies.md");
    assertThat(scenes.size()).isEqualTo(8);
    String warnings =
        scenes.run(
            processes,
            Map.of(
                "PORT",
                Integer.toString(Ports.base(0, 1, 2, 3, 20)),
                "TALLY_JAVA_OPTS",
                "-Xmx400m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 " + Processes.quickStart()));

    assertThat(warnings).doesNotContain("tally: ");
  }
}
