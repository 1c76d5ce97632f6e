package org.tallyring.systemtests.clients;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Prerequisites;

/** A client library, and the program that drives it. */
enum Library {
  JAVA,
  PYTHON,
  NODE;

  private static boolean built;

  /** Compiles the Node.js library, once for all tests. */
  static synchronized void build(Processes processes) {
    Prerequisites.programs("bash", "python3", "node", "npm");
    if (!built) {
      String script =
          """
          set -e
          cd "$0"
          [[ node_modules/.package-lock.json -nt package-lock.json ]] || npm ci --no-audit --no-fund
          npm run build
          """;
      TallyProcess npm =
          processes.startProgram(
              "build", List.of("bash", "-c", script, NODE.directory().toString()), Map.of());
      assertThat(npm.awaitExit(Duration.ofMinutes(3))).as(npm.stdout() + npm.stderr()).isZero();
      built = true;
    }
  }

  private Path directory() {
    return BuildPaths.root().resolve(this == PYTHON ? "integrations/python" : "integrations/node");
  }

  List<String> command(List<String> jvmOptions) {
    return switch (this) {
      case JAVA ->
          Stream.of(
                  List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString()),
                  List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"),
                  Processes.startOptions(BuildPaths.jar()),
                  jvmOptions,
                  List.of("-cp", BuildPaths.programAndTests(), JavaDriver.class.getName()))
              .flatMap(List::stream)
              .toList();
      case PYTHON -> List.of("python3", directory().resolve("test/driver.py").toString());
      case NODE -> List.of("node", directory().resolve("test/driver.mjs").toString());
    };
  }
}
