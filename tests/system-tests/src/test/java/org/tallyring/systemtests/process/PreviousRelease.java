package org.tallyring.systemtests.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.tallyring.testkit.Prerequisites;
import org.tallyring.testkit.Waits;

/** Builds the release from which a rolling upgrade must work, from the git history. */
public final class PreviousRelease {

  public static final String VERSION = "0.10.0";
  public static final int STORAGE_FORMAT = 10;

  private static final String COMMIT = "daf73a9c54f4093332befca3c579497e5f96efa3";
  private static final Duration BUILD_TIMEOUT = Duration.ofMinutes(6);

  /** The program is moved last, so that an interrupted build is not reused. */
  private static final String BUILD =
      """
      set -euo pipefail
      mkdir sources
      cd sources
      git -C "$ROOT" archive "$COMMIT" | tar -x
      MAVEN_OPTS=-XX:TieredStopAtLevel=1 "$MAVEN/bin/mvn" -B -q -T2 -Dmaven.repo.local="$REPOSITORY" \\
        -Pfirst-use -Dexec.skip -Denforcer.skip package -pl cli -am
      mkdir -p "${PROGRAM%/*}"
      mv cli/target/tallyring "$PROGRAM.$$"
      mv "$PROGRAM.$$" "$PROGRAM"
      """;

  private PreviousRelease() {}

  /** Returns the release's {@code tally.jar}, which is cached in the local Maven repository. */
  public static Path jar(Processes processes) throws IOException {
    Path program =
        Path.of(System.getProperty("tally.maven.repository"), ".cache", "tallyring", COMMIT);
    if (!Files.isDirectory(program)) {
      Prerequisites.programs("git", "tar");
      String root = BuildPaths.root().toString();
      TallyProcess lookup =
          processes.startProgram(
              "git", List.of("git", "-C", root, "cat-file", "-e", COMMIT), Map.of());
      Prerequisites.require(
          lookup.awaitExit(Waits.TIMEOUT) == 0,
          "the git history lacks release " + VERSION + "; use a full clone");
      TallyProcess build =
          processes.startScript(
              Files.writeString(processes.directory().resolve("build.sh"), BUILD),
              processes.directory(),
              Map.of(
                  "ROOT",
                  root,
                  "COMMIT",
                  COMMIT,
                  "PROGRAM",
                  program.toString(),
                  "MAVEN",
                  System.getProperty("tally.maven"),
                  "REPOSITORY",
                  System.getProperty("tally.maven.repository")));
      assertThat(build.awaitExit(BUILD_TIMEOUT)).as(build.stdout() + build.stderr()).isZero();
    }
    return program.resolve("tally.jar");
  }
}
