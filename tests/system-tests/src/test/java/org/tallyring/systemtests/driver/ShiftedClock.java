package org.tallyring.systemtests.driver;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.condition.OS;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Prerequisites;
import org.tallyring.testkit.Waits;

/** Runs a standalone whose wall clock differs from the machine's. */
public final class ShiftedClock {

  private ShiftedClock() {}

  /** Compiles the library that shifts the clock. Skips the test if that is not possible here. */
  public static void compile(Processes processes) {
    Prerequisites.require(OS.LINUX.isCurrentOs(), "shifting the clock of a process needs Linux");
    Prerequisites.programs("gcc");
    Path source =
        BuildPaths.root().resolve("tests/system-tests/src/test/resources/shifted-clock.c");
    List<String> command = List.of("gcc", "-shared", "-fPIC", "-o", "clock.so", source.toString());
    assertThat(processes.startProgram("gcc", command, Map.of()).awaitExit(Waits.TIMEOUT)).isZero();
  }

  /**
   * Starts a standalone with 4 ranges, and waits until it is ready.
   *
   * @param shiftFile has the seconds to add, as 8 bytes in native order. A change applies at once
   */
  public static TallyProcess start(Processes processes, Path shiftFile, String data, int port) {
    Path jar = BuildPaths.jar();
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(Processes.startOptions(jar));
    Collections.addAll(command, "-Xmx512m", "-XX:TieredStopAtLevel=1", "-jar", jar.toString());
    Collections.addAll(command, "standalone", "--data=" + data, "--ranges=4", "--port=" + port);
    TallyProcess server =
        processes.startProgram(
            "standalone",
            command,
            Map.of(
                "LD_PRELOAD",
                processes.directory().resolve("clock.so").toString(),
                "CLOCK_SHIFT",
                shiftFile.toString()));
    server.awaitOutput("tallyring is ready", Waits.TIMEOUT);
    return server;
  }
}
