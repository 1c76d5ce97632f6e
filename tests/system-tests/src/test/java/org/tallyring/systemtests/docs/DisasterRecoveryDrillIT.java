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

/**
 * Executes the disaster-recovery runbook. Outside a soak, {@code ShardLifecycleIT} has its stale
 * ZooKeeper, and {@code IncrementalBackupIT} and {@code BackupIT} have its restores.
 */
@Tag(Tier.SOAK)
final class DisasterRecoveryDrillIT {

  @RegisterExtension static final Processes processes = new Processes();

  @Test
  void everyBlockPrintsTheDocumentedOutput() throws IOException {
    Scenes scenes =
        Scenes.of("../tests/system-tests/src/test/resources/drills/disaster-recovery.md");
    assertThat(scenes.size()).isEqualTo(7);

    scenes.run(
        processes,
        Map.of(
            "PATH",
            BuildPaths.root().resolve("deploy/bin") + ":" + System.getenv("PATH"),
            "PORT",
            Integer.toString(Ports.base(0, 1, 2, 3, 20)),
            "TALLY_JAVA_OPTS",
            "-Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 " + Processes.quickStart()));
  }
}
