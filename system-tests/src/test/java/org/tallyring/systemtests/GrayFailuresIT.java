package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.testkit.Prerequisites;
import org.tallyring.testkit.Tier;

/** Runs the maintainers' faults of links and disks on three nodes in network namespaces. */
@Tag(Tier.SOAK)
final class GrayFailuresIT {

  @ParameterizedTest
  @ValueSource(ints = {20, 60})
  @Timeout(value = 1, unit = TimeUnit.HOURS)
  void aFaultOfOneNodeCostsSecondsHoweverLongItLasts(int seconds, @TempDir Path directory)
      throws IOException, InterruptedException {
    Path script = BuildPaths.root().resolveSibling("shared/tools/gray_failures.py");
    Assumptions.assumeTrue(Files.exists(script), script + " is absent");
    Prerequisites.programs("python3", "ip", "gcc");
    Prerequisites.require(System.getProperty("user.name").equals("root"), "the user is not root");
    Path output = directory.resolve("output");
    ProcessBuilder command =
        new ProcessBuilder("python3", script.toString())
            .directory(BuildPaths.root().toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    command.environment().put("FAULT_S", Integer.toString(seconds));

    Process process = command.start();
    try {
      int exitCode = process.waitFor();
      assertThat(exitCode).as(Files.readString(output)).isZero();
    } finally {
      process.destroy();
    }
  }
}
