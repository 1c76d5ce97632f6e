package org.tallyring.systemtests.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.systemtests.process.LocalRepository;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;

/**
 * A copy of {@code src/test/projects/shop} outside the checkout. One Maven run resolves, compiles,
 * tests and packs everything in it, because Maven's start costs more than most of its modules.
 */
final class ShopProject {

  static final String VERSION = System.getProperty("tally.version");

  /** The first run downloads hundreds of POMs, one at a time. */
  private static final Duration TIMEOUT = Duration.ofMinutes(9);

  private static final String POM =
      """
      <project>
        <modelVersion>4.0.0</modelVersion>
        <parent><groupId>shop</groupId><artifactId>%s</artifactId><version>1</version></parent>
        <artifactId>%s</artifactId>
        <packaging>pom</packaging>
        %s
      </project>
      """;

  private final Path root;
  private final String output;

  private ShopProject(Path root, String output) {
    this.root = root;
    this.output = output;
  }

  static ShopProject build(Processes processes, Path elsewhere) throws IOException {
    Path root = elsewhere.resolve("shop");
    copy(BuildPaths.root().resolve("tests/system-tests/src/test/projects/shop"), root);
    copy(BuildPaths.root().resolve("docs/examples/java"), root.resolve("example"));
    writePlatforms(root.resolve("platforms"));
    Path script =
        Files.writeString(
            processes.directory().resolve("build.sh"),
            """
            exec "$MAVEN/bin/mvn" -B -ntp -Dmaven.repo.local="$REPOSITORY" -Dtallyring.version="$VERSION" $PLUGINS \
              -DargLine=-XX:TieredStopAtLevel=1 -Dmdep.outputFile=target/classpath -DincludeScope=runtime \
              package dependency:build-classpath
            """);
    TallyProcess maven =
        processes.startScript(
            script,
            root,
            Map.of(
                "MAVEN", System.getProperty("tally.maven"),
                "MAVEN_OPTS", "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xms512m",
                "REPOSITORY", install(elsewhere.resolve("repository")).toString(),
                "VERSION", VERSION,
                "PLUGINS", System.getProperty("tally.maven.plugins")));
    assertThat(maven.awaitExit(TIMEOUT)).as(maven.stdout()).isZero();
    return new ShopProject(root, maven.stdout());
  }

  /** What Maven has printed. */
  String output() {
    return output;
  }

  /** The service's own jar. */
  Path service() {
    return root.resolve("service/target/service-1.jar");
  }

  /** The jars that Maven resolves for an application with that platform and dependency. */
  List<Path> libraries(Platform platform, Artifact artifact) {
    return classPath(root.resolve("platforms").resolve(module(platform, artifact)));
  }

  /** The service with its libraries in one jar. The client's jar contains the stubs. */
  Path packed(Artifact artifact, String packer) {
    String module = artifact == Artifact.SHADED ? "shaded" : "client";
    return root.resolve("packed/" + module + "/target/service-" + packer + ".jar");
  }

  /** The class path of the gRPC guide's example. */
  List<Path> example() {
    Path example = root.resolve("example");
    return Stream.concat(Stream.of(example.resolve("target/classes")), classPath(example).stream())
        .toList();
  }

  private static List<Path> classPath(Path module) {
    try {
      return Pattern.compile(File.pathSeparator)
          .splitAsStream(Files.readString(module.resolve("target/classpath")))
          .map(Path::of)
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String module(Platform platform, Artifact artifact) {
    return (platform + "-" + artifact).toLowerCase(Locale.ROOT);
  }

  private static void writePlatforms(Path directory) throws IOException {
    StringBuilder modules = new StringBuilder();
    for (Platform platform : Platform.tested()) {
      for (Artifact artifact : Artifact.values()) {
        String name = module(platform, artifact);
        modules.append("<module>").append(name).append("</module>");
        writePom(directory.resolve(name), "platforms", dependencies(platform, artifact));
      }
    }
    writePom(directory, "shop", "<modules>" + modules + "</modules>");
  }

  private static String dependencies(Platform platform, Artifact artifact) {
    List<String> boms = new ArrayList<>(List.of(platform.boms.split(" ")));
    boms.remove("");
    String dependencies = dependency("org.tallyring:" + artifact.id, "");
    if (artifact == Artifact.STUBS) {
      dependencies += dependency("io.grpc:grpc-netty-shaded", "");
      if (!platform.boms.contains("grpc-bom")) {
        // The first import wins, so this one applies only if the platform does not manage gRPC.
        boms.add(
            "io.grpc:grpc-bom:" + ManagedChannel.class.getPackage().getImplementationVersion());
      }
    }
    StringBuilder imports = new StringBuilder();
    boms.forEach(bom -> imports.append(dependency(bom, "<type>pom</type><scope>import</scope>")));
    return """
    <dependencyManagement><dependencies>%s</dependencies></dependencyManagement>
    <dependencies>%s</dependencies>
    """
        .formatted(imports, dependencies);
  }

  private static String dependency(String coordinates, String rest) {
    String[] parts = coordinates.split(":", -1);
    return "<dependency><groupId>%s</groupId><artifactId>%s</artifactId>%s%s</dependency>"
        .formatted(
            parts[0],
            parts[1],
            parts.length > 2 ? "<version>" + parts[2] + "</version>" : "",
            rest);
  }

  private static void writePom(Path module, String parent, String content) throws IOException {
    Files.writeString(
        Files.createDirectories(module).resolve("pom.xml"),
        POM.formatted(parent, module.getFileName(), content));
  }

  /** Installs the artifacts as {@code mvn install} would. */
  private static Path install(Path where) throws IOException {
    Path root = BuildPaths.root();
    LocalRepository repository =
        LocalRepository.create(
            where, Path.of(System.getProperty("tally.maven.repository")), VERSION);
    repository.install("tallyring-parent", root.resolve("pom.xml"));
    repository.install("tallyring-bom", root.resolve("integrations/bom/pom.xml"));
    for (String module : List.of("proto", "proto/topology", "rpc/transport", "client")) {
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
}
