package org.tallyring.systemtests.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.driver.S3Server;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.systemtests.process.Ports;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Prerequisites;
import org.tallyring.testkit.Tier;

/**
 * Runs the drill that grows a standalone to three nodes, loses them, and restores from S3. Outside
 * a soak, {@code PowerLossIT} grows a standalone, and {@code ObjectStorageIT} has backups in S3.
 */
@Tag(Tier.SOAK)
final class GrowingDrillIT {

  @RegisterExtension static final Processes processes = new Processes();

  @Test
  void everyBlockPrintsTheDocumentedOutput() throws IOException {
    Prerequisites.loopbackNetwork();
    Scenes scenes = Scenes.of("../tests/system-tests/src/test/resources/drills/growing.md");
    assertThat(scenes.size()).isEqualTo(7);
    S3Server s3 = S3Server.start(processes);
    Map<String, String> environment = new HashMap<>(S3Server.CREDENTIALS);
    environment.put("S3_ENDPOINT", s3.endpoint());
    environment.put("PATH", BuildPaths.root().resolve("deploy/bin") + ":" + System.getenv("PATH"));
    environment.put("PORT", Integer.toString(Ports.base(0, 1, 2, 3, 20, 120, 130, 200)));
    // The small head gives the standalone history files.
    environment.put(
        "TALLY_JAVA_OPTS",
        "-Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dtally.history.head-bytes=65536 "
            + Processes.quickStart());
    try {
      scenes.run(processes, environment);
    } finally {
      s3.stop();
    }
  }
}
