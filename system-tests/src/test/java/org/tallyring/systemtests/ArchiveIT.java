package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.systemtests.process.Ports;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;

/** Tests the distribution archive, unpacked into a read-only directory and run via a symlink. */
@Tag("long")
final class ArchiveIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private static final String SCRIPT =
      """
      set -eu
      mkdir program
      tar -xzf "$ARCHIVE" -C program --strip-components=1
      chmod -R a-w program
      ln -s program/bin/tally linked
      exec ./linked standalone --port "$PORT" --data data
      """;

  @RegisterExtension static final Processes processes = new Processes();

  private static int port;
  private static TallyProcess cluster;

  @BeforeAll
  static void unpackAndRun() throws IOException {
    port = Ports.base(0, 1, 2, 3, 20);
    cluster =
        script(
            SCRIPT,
            Map.of(
                "ARCHIVE",
                BuildPaths.archive().toString(),
                "PORT",
                Integer.toString(port),
                "TALLY_JAVA_OPTS",
                "-Xmx400m -XX:TieredStopAtLevel=1 -XX:DumpLoadedClassList=loaded",
                // Keeps this start from creating a class-data archive, also for root.
                "TALLY_CONTAINER",
                "1"));
    cluster.awaitOutput("tallyring is ready: http://127.0.0.1:" + port, TIMEOUT);
  }

  /** Lets the next run delete the directory. */
  @AfterAll
  static void makeWritable() throws IOException {
    try (Stream<Path> files = Files.walk(processes.directory().resolve("program"))) {
      for (Path directory : files.filter(Files::isDirectory).toList()) {
        assertThat(directory.toFile().setWritable(true)).isTrue();
      }
    }
  }

  private static TallyProcess script(String text, Map<String, String> environment)
      throws IOException {
    Path file = Files.createTempFile(processes.directory(), "script", ".sh");
    return processes.startScript(Files.writeString(file, text), processes.directory(), environment);
  }

  @Test
  void bashCompletesSubcommands() throws IOException {
    TallyProcess bash =
        script(
            """
            . program/completion/tally.sh
            COMP_WORDS=(tally shard)
            COMP_CWORD=1
            _complete_tally
            echo "${COMPREPLY[@]}"
            """,
            Map.of());

    assertThat(bash.awaitExit(TIMEOUT)).as(bash.stderr()).isZero();
    assertThat(bash.stdout()).isEqualTo("shards shard-server\n");
  }

  /** The recorder makes the JVM read each archived class from its jar again. */
  @Test
  void aServerWithAClassDataArchiveSurvivesJavaFlightRecorder() throws IOException {
    int recordedPort = Ports.base(0, 1, 2, 3, 20);
    TallyProcess recorded =
        script(
            """
            export XDG_CACHE_HOME=$PWD/cache
            # At the lowest priority, the dump would wait for all other tests.
            mkdir shims
            echo 'shift 2; exec "$@"' >shims/nice
            chmod +x shims/nice
            PATH=$PWD/shims:$PATH ./linked standalone --only-create-the-archive
            until find . -name 'tally-*.jsa' | grep -q .; do sleep 0.1; done
            export TALLY_JAVA_OPTS='-Xmx400m -XX:TieredStopAtLevel=1 -XX:StartFlightRecording'
            exec ./linked standalone --port "$PORT" --data recorded
            """,
            Map.of("PORT", Integer.toString(recordedPort)));
    recorded.awaitOutput("tallyring is ready", TIMEOUT);

    assertThat(new Tally(processes, "127.0.0.1:" + recordedPort).run("top").exitCode()).isZero();
    assertThat(recorded.terminate()).isZero();
  }

  /** A class list that misses a common code path makes start-up slower without any error. */
  @Test
  void nearlyAllClassesThatAClusterLoadsAreListed() throws IOException {
    Tally tally = new Tally(processes, "127.0.0.1:" + port);
    assertThat(tally.run("record", "oak-desk").exitCode()).isZero();
    assertThat(tally.run("top").exitCode()).isZero();
    assertThat(cluster.terminate()).isZero();

    List<String> loaded =
        Files.readAllLines(processes.directory().resolve("loaded")).stream()
            .filter(line -> !line.startsWith("@") && !line.startsWith("#"))
            .map(line -> line.split(" ")[0])
            .distinct()
            .sorted()
            .toList();
    Set<String> listed =
        Files.readAllLines(processes.directory().resolve("program/classes.list")).stream()
            .map(line -> line.split(" ")[0])
            .collect(Collectors.toSet());
    List<String> missing = loaded.stream().filter(name -> !listed.contains(name)).toList();

    assertThat(missing)
        .as("classes that ClassListRun does not load")
        .hasSizeLessThan(loaded.size() / 10);
  }
}
