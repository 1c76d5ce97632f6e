package org.tallyring.systemtests;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.systemtests.process.LocalRepository;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.systemtests.proxy.Link;
import org.tallyring.testkit.Tier;

/** Tests the published client, Spring Boot starter, test library and stubs from users' projects. */
@Tag(Tier.INTEGRATIONS)
final class ClientArtifactsIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(4);
  private static final String VERSION = System.getProperty("tally.version");

  @RegisterExtension static final Processes processes = new Processes();

  @Test
  void anExternalProjectBuildsAgainstTheInstalledArtifacts(@TempDir Path elsewhere)
      throws IOException {
    Path project = elsewhere.resolve("shop");
    copy(BuildPaths.root().resolve("system-tests/src/test/projects/shop"), project);
    Path script = processes.directory().resolve("build.sh");
    Files.writeString(
        script,
        """
        exec "$MAVEN/bin/mvn" -B -ntp -Dmaven.repo.local="$REPOSITORY" -Dtallyring.version="$VERSION" $PLUGINS \
          -DargLine=-XX:TieredStopAtLevel=1 test
        """);

    TallyProcess maven =
        processes.startScript(
            script,
            project,
            Map.of(
                "MAVEN",
                System.getProperty("tally.maven"),
                "MAVEN_OPTS",
                "-XX:TieredStopAtLevel=1",
                "REPOSITORY",
                install(elsewhere.resolve("repository")).toString(),
                "VERSION",
                VERSION,
                "PLUGINS",
                System.getProperty("tally.maven.plugins")));

    assertThat(maven.awaitExit(TIMEOUT)).as(maven.stdout()).isZero();
    assertThat(maven.stdout())
        .containsPattern("Tests run: 1, Failures: 0, Errors: 0, Skipped: 0.* in shop.ClicksTest")
        .containsPattern("Tests run: 2, Failures: 0, Errors: 0, Skipped: 0.* in shop.ShopTest");
  }

  @Test
  void theStubExampleCountsOnceAndResumesItsWatchAfterALostResponse(@TempDir Path elsewhere)
      throws IOException {
    Path project = elsewhere.resolve("example");
    copy(BuildPaths.root().resolve("docs/examples/java"), project);
    try (Standalone cluster = Standalone.shared(processes);
        Link link = Link.to(cluster.port())) {
      cluster.api().post("/v1/namespaces", "{\"name\":\"stubs\",\"metrics\":[\"clicks\"]}");
      cluster.awaitNamespace("stubs");
      TallyProcess example =
          processes.startProgram(
              "example",
              List.of(
                  System.getProperty("tally.maven") + "/bin/mvn",
                  "-B",
                  "-q",
                  "-f",
                  project.toString(),
                  "-Dmaven.repo.local=" + install(elsewhere.resolve("repository")),
                  "compile",
                  "exec:java",
                  "-Dexec.args=127.0.0.1:" + link.port() + " stubs"),
              Map.of("MAVEN_OPTS", "-XX:TieredStopAtLevel=1"));
      type(example, "lamp desk lamp");
      example.awaitOutput("count: desk 1\n", TIMEOUT);
      example.awaitOutput("top: lamp 2, desk 1\n", TIMEOUT);

      link.dropResponses();
      type(example, "desk desk");
      await()
          .until(
              () -> cluster.api().counts("stubs", "clicks", List.of("desk")),
              Map.of("desk", 3L)::equals);
      link.reset();

      example.awaitOutput("top: desk 3, lamp 2\n", TIMEOUT);
      type(example, "x".repeat(3_000));
      example.stdin().close();
      assertThat(example.awaitExit(TIMEOUT)).as(example.stdout() + example.stderr()).isZero();
      assertThat(example.stdout()).contains("count: desk 3\n", "not counted: ");
    }
  }

  private static void type(TallyProcess program, String line) throws IOException {
    program.stdin().write((line + "\n").getBytes(UTF_8));
    program.stdin().flush();
  }

  /** Installs the artifacts as {@code mvn install} would. */
  private static Path install(Path where) throws IOException {
    Path root = BuildPaths.root();
    LocalRepository repository =
        LocalRepository.create(
            where, Path.of(System.getProperty("tally.maven.repository")), VERSION);
    repository.install("tallyring-parent", root.resolve("pom.xml"));
    repository.install("tallyring-bom", root.resolve("integrations/bom/pom.xml"));
    for (String module : List.of("proto", "proto/topology", "client")) {
      Path directory = root.resolve(module);
      repository.install(
          "tallyring-" + directory.getFileName(),
          directory.resolve("pom.xml"),
          directory.resolve("target"));
    }
    Path shaded = root.resolve("integrations/client-shaded/target");
    repository.install(
        "tallyring-client-shaded", shaded.resolve("dependency-reduced-pom.xml"), shaded);
    Path starter = root.resolve("integrations/spring-boot-starter");
    repository.install(
        "tallyring-spring-boot-starter", starter.resolve("pom.xml"), starter.resolve("target"));
    Path testing = root.resolve("integrations/testing");
    repository.install("tallyring-test", testing.resolve("pom.xml"), testing.resolve("target"));
    return repository.root();
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file).toString()));
      }
    }
  }

  /** Only resources that are looked up by path may be outside {@code org/tallyring}. */
  @Test
  void theShadedClientRelocatesAllDependencies() throws IOException {
    Path jar =
        BuildPaths.root()
            .resolve(
                "integrations/client-shaded/target/tallyring-client-shaded-" + VERSION + ".jar");
    List<String> others;
    try (JarFile shaded = new JarFile(jar.toFile())) {
      others =
          shaded.stream()
              .filter(entry -> !entry.isDirectory())
              .map(JarEntry::getName)
              .filter(name -> !name.startsWith("org/tallyring/"))
              .toList();
    }

    assertThat(others)
        .isNotEmpty()
        .allMatch(
            name ->
                name.matches("META-INF/(MANIFEST\\.MF|(LICENSE|NOTICE|license/).*)")
                    || name.startsWith("META-INF/services/org.tallyring.shaded.")
                    || name.startsWith("META-INF/native/liborg_tallyring_shaded_"));
  }
}
