package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.docs.Scenes;
import org.tallyring.systemtests.process.Ports;
import org.tallyring.systemtests.process.Processes;

/** Runs the walk-through and checks its output. */
@Tag("long")
final class WalkThroughIT {

  @RegisterExtension static final Processes processes = new Processes();

  /** The timeout allows for 40 consecutive JVM starts on a busy machine. */
  @Test
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void everyBlockPrintsTheDocumentedOutput() throws IOException {
    Scenes scenes = Scenes.of("getting-started/walk-through.md");
    assertThat(scenes.size()).isEqualTo(8);
    scenes.run(
        processes,
        Map.of(
            "PORT",
            Integer.toString(Ports.base(0, 1, 2, 3, 20)),
            "TALLY_JAVA_OPTS",
            "-Xmx400m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 " + Processes.quickStart()));
  }
}
