package org.tallyring.systemtests.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Tier;

/** Runs the examples of the README on a new standalone. */
@Tag(Tier.INTEGRATIONS)
final class ReadmeIT {

  private static final String ADDRESS = "127.0.0.1:7070";
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final Pattern JAVA = Pattern.compile("(?ms)^```java\n(.*?)^```$");

  @RegisterExtension static final Processes processes = new Processes();

  @Test
  void everyExampleCounts() throws IOException {
    Scenes scenes = Scenes.of("../README.md");
    assertThat(scenes.size()).isEqualTo(2);
    List<String> programs =
        JAVA.matcher(Files.readString(BuildPaths.root().resolve("README.md")))
            .results()
            .map(block -> block.group(1))
            .toList();
    assertThat(programs).hasSize(2);

    try (Standalone cluster = Standalone.start(processes)) {
      scenes
          .replace(ADDRESS, cluster.address())
          .run(processes, Map.of("TALLY_SERVER", cluster.address()));

      // Rankings lag, so the stub's top 10 may or may not include its own increment.
      await()
          .until(
              () -> cluster.api().get("/top-k?metric=downloads").body().path("total_count").asInt(),
              total -> total == 4);
      assertThat(run(programs.get(0), cluster))
          .isIn("count: 3\nmanual.pdf 3\nfaq.pdf 2\n", "count: 3\nfaq.pdf 2\nmanual.pdf 2\n");

      String client =
          "import org.tallyring.client.*; class Example { public static void main(String[] args) {"
              + programs.get(1)
              + "}}";
      assertThat(run(client, cluster)).isEqualTo("1\n");
    }
  }

  /** Runs a source file as the README says, and returns its output. */
  private static String run(String source, Standalone cluster) throws IOException {
    Path file = Files.createTempFile(processes.directory(), "Example", ".java");
    Files.writeString(file, source.replace(ADDRESS, cluster.address()));
    TallyProcess program =
        processes.startProgram(
            "example",
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                BuildPaths.jar().toString(),
                file.toString()),
            Map.of());
    assertThat(program.awaitExit(TIMEOUT)).as(program.stderr()).isZero();
    return program.stdout();
  }
}
