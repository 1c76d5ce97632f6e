package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.ZipFile;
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
import org.tallyring.testkit.Tier;

/** Tests the distribution archive, unpacked into a read-only directory and run via a symlink. */
@Tag(Tier.INTEGRATIONS)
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
  void everyBundledLibraryIsListedWithItsLicense() throws IOException {
    Path program = processes.directory().resolve("program");
    // A line is "(license) name (group:artifact:version - URL)".
    List<String> listed =
        Pattern.compile("(?m)^ *\\(.+\\) .*\\([\\w.-]+:([\\w.-]+):([\\w.-]+) - ")
            .matcher(Files.readString(program.resolve("THIRD-PARTY.txt")))
            .results()
            .map(line -> line.group(1) + "-" + line.group(2))
            .toList();

    assertThat(program.resolve("lib").toFile().list())
        .filteredOn(jar -> !jar.startsWith("tally"))
        .isNotEmpty()
        .allMatch(jar -> listed.stream().anyMatch(jar::startsWith));
    assertThat(program.resolve("NOTICE"))
        .hasSameTextualContentAs(BuildPaths.root().resolve("NOTICE"));
  }

  @Test
  void theSbomListsExactlyTheBundledLibraries() throws IOException {
    assertThat(thirdPartyComponents().map(ArchiveIT::jarName))
        .containsExactlyInAnyOrderElementsOf(
            Stream.of(processes.directory().resolve("program/lib").toFile().list())
                .filter(jar -> !jar.startsWith("tally"))
                .toList());
  }

  @Test
  void everyBundledLibraryHasItsLicenseText() throws IOException {
    Path program = processes.directory().resolve("program");
    List<String> missing = new ArrayList<>();
    for (JsonNode library : thirdPartyComponents().toList()) {
      String text = "licenses/" + library.path("group").asText() + ".txt";
      try (ZipFile jar = new ZipFile(program.resolve("lib").resolve(jarName(library)).toFile())) {
        // The Apache License is in the file LICENSE.
        if (!library.path("licenses").toString().contains("Apache")
            && jar.stream().noneMatch(entry -> entry.getName().contains("/LICENSE"))
            && !Files.exists(program.resolve(text))) {
          missing.add(text);
        }
      }
    }
    assertThat(missing).as("files to add to deploy/archive/src/license/texts").isEmpty();
  }

  private static Stream<JsonNode> thirdPartyComponents() throws IOException {
    return new ObjectMapper()
        .readTree(processes.directory().resolve("program/sbom.cdx.json").toFile())
        .path("components")
        .valueStream()
        .filter(component -> !component.path("group").asText().equals("org.tallyring"));
  }

  private static String jarName(JsonNode component) {
    Matcher classifier =
        Pattern.compile("classifier=([^&]+)").matcher(component.path("purl").asText());
    return "%s-%s%s.jar"
        .formatted(
            component.path("name").asText(),
            component.path("version").asText(),
            classifier.find() ? "-" + classifier.group(1) : "");
  }

  @Test
  void itHasAReadmeAndNoDeadLink() throws IOException {
    Path program = processes.directory().resolve("program");
    assertThat(program.resolve("README.txt")).content().contains("bin/tally standalone");
    try (Stream<Path> files = Files.walk(program)) {
      for (Path page : files.filter(file -> file.toString().endsWith(".md")).toList()) {
        assertThat(
                Pattern.compile("]\\(([^)#:\\s]+)[)#]")
                    .matcher(Files.readString(page))
                    .results()
                    // The tour of the source says that it needs a checkout.
                    .filter(link ->
                        !(page.endsWith("architecture.md") && link.group(1).endsWith(".java")))
                    .map(link -> page.resolveSibling(link.group(1))))
            .as("links of %s", page)
            .allMatch(Files::exists);
      }
    }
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

  /**
   * The recorder makes the JVM read each archived class from its jar again, which fails for some
   * classes of multi-release jars. Only those are archived here, because the full list takes 45 s
   * of CPU time.
   */
  @Test
  void aServerWithAClassDataArchiveSurvivesJavaFlightRecorder() throws IOException {
    Path program = processes.directory().resolve("program");
    Set<String> versioned = versionedClasses(program.resolve("lib"));
    List<String> archived =
        classNames(program.resolve("classes.list")).filter(versioned::contains).toList();
    assertThat(archived).isNotEmpty();
    Files.write(processes.directory().resolve("versioned.list"), archived);
    int recordedPort = Ports.base(0, 1, 2, 3, 20);
    TallyProcess recorded =
        script(
            """
            mkdir copy
            cp -R program/bin program/lib program/tally.jar copy
            chmod -R u+w copy
            cp versioned.list copy/classes.list
            # At the lowest priority, the dump would wait for all other tests.
            mkdir shims
            echo 'shift 2; exec "$@"' >shims/nice
            chmod +x shims/nice
            PATH=$PWD/shims:$PATH copy/bin/tally standalone --only-create-the-archive
            until compgen -G 'copy/tally-*.jsa'; do sleep 0.1; done
            export TALLY_JAVA_OPTS='-Xmx400m -XX:TieredStopAtLevel=1 -XX:StartFlightRecording'
            exec copy/bin/tally standalone --port "$PORT" --data recorded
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

    List<String> loaded = classNames(processes.directory().resolve("loaded")).sorted().toList();
    Set<String> listed =
        classNames(processes.directory().resolve("program/classes.list"))
            .collect(Collectors.toSet());
    List<String> missing = loaded.stream().filter(name -> !listed.contains(name)).toList();

    assertThat(missing)
        .as("classes that ClassListRun does not load")
        .hasSizeLessThan(loaded.size() / 10);
  }

  private static Stream<String> classNames(Path classList) throws IOException {
    return Files.readAllLines(classList).stream()
        .filter(line -> !line.startsWith("@") && !line.startsWith("#"))
        .map(line -> line.split(" ", 2)[0])
        .distinct();
  }

  /** The classes that the jars of a directory have under {@code META-INF/versions}. */
  private static Set<String> versionedClasses(Path directory) throws IOException {
    Pattern versioned = Pattern.compile("META-INF/versions/\\d+/(.*)\\.class");
    Set<String> names = new HashSet<>();
    try (DirectoryStream<Path> jars = Files.newDirectoryStream(directory, "*.jar")) {
      for (Path jar : jars) {
        try (ZipFile zip = new ZipFile(jar.toFile())) {
          zip.stream()
              .map(entry -> versioned.matcher(entry.getName()))
              .filter(Matcher::matches)
              .forEach(entry -> names.add(entry.group(1)));
        }
      }
    }
    return names;
  }
}
