package org.tallyring.systemtests.packaging;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.tallyring.systemtests.packaging.Artifact.CLIENT;
import static org.tallyring.systemtests.packaging.Artifact.SHADED;
import static org.tallyring.systemtests.packaging.Artifact.STUBS;
import static org.tallyring.systemtests.packaging.Platform.GOOGLE_CLOUD;
import static org.tallyring.systemtests.packaging.Platform.MINIMUM_VERSIONS;
import static org.tallyring.systemtests.packaging.Platform.NO_BOM;
import static org.tallyring.systemtests.packaging.ShopProject.VERSION;
import static org.tallyring.testkit.Waits.TIMEOUT;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.tallyring.rpc.certificate.CertificateAuthority;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.systemtests.process.Ports;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.systemtests.proxy.Link;
import org.tallyring.systemtests.proxy.Nginx;
import org.tallyring.testkit.Tier;

/**
 * Tests the published clients, stubs, Spring Boot starter and test library from a user's project.
 * The Java guide's tables of versions and packaging state the results of {@link #combinations}.
 */
@Tag(Tier.INTEGRATIONS)
final class ClientArtifactsIT {

  private static final String NAMESPACE = "packaging";
  private static final String COUNTED = "count: 100\nreason: METRIC_NOT_FOUND\n";

  /** The jars that the client runs without: annotations, and parts of gRPC that it does not use. */
  private static final Pattern UNUSED =
      Pattern.compile(
          ".*annotations|jsr305|jspecify|listenablefuture|failureaccess|gson|grpc-context");

  @RegisterExtension static final Processes processes = new Processes();

  private static ShopProject project;
  private static Standalone cluster;
  private static int runs;

  /**
   * One way to launch the service.
   *
   * @param remedy part of the error from {@code build()}; null if the service counts
   */
  private record Combination(
      String name, Artifact artifact, List<String> launch, @Nullable String remedy) {
    @Override
    public String toString() {
      return artifact + " " + name;
    }
  }

  @BeforeAll
  static void build(@TempDir Path elsewhere) throws IOException {
    cluster = Standalone.shared(processes);
    for (String name : List.of(NAMESPACE, "stubs")) {
      cluster.api().post("/v1/namespaces", "{\"name\":\"" + name + "\",\"metrics\":[\"clicks\"]}");
      cluster.awaitNamespace(name);
    }
    project = ShopProject.build(processes, elsewhere);
  }

  @AfterAll
  static void disconnect() {
    cluster.close();
  }

  static Stream<Combination> combinations() throws IOException {
    List<Combination> table = new ArrayList<>();
    for (Platform platform : Platform.tested()) {
      String remedy =
          switch (platform) {
            case TOO_OLD_GRPC -> "1.70.0 or later";
            case TOO_OLD_PROTOBUF -> "protobuf-java 3.25.5 or later";
            default -> null;
          };
      table.add(under(platform, CLIENT, remedy));
      table.add(under(platform, SHADED, null));
      if (remedy == null) {
        table.add(under(platform, STUBS, null));
      }
    }

    String reported = "tallyring.client org.slf4j";
    String withHashing = reported + " com.dynatrace.hash4j";
    String complete = withHashing + " com.google.common jdk.unsupported";
    String shaded = "tallyring.client.shaded";
    String stubs =
        "tallyring.proto com.google.common com.google.common.util.concurrent.internal jdk.unsupported";
    table.add(modular(NO_BOM, CLIENT, reported, "`requires com.dynatrace.hash4j;`"));
    table.add(modular(NO_BOM, CLIENT, complete, null));
    // This BOM selects Guava's JRE flavor, which is an explicit module, unlike the Android one.
    table.add(modular(GOOGLE_CLOUD, CLIENT, withHashing, "`requires com.google.common;`"));
    table.add(modular(GOOGLE_CLOUD, CLIENT, complete, null));
    table.add(modular(NO_BOM, SHADED, shaded, "`requires org.slf4j;`"));
    table.add(modular(NO_BOM, SHADED, shaded + " org.slf4j jdk.unsupported", null));
    table.add(modular(NO_BOM, STUBS, stubs, null));

    for (String packer : List.of("shade-with-services", "repackage")) {
      Stream.of(Artifact.values()).forEach(each -> table.add(packed(each, packer, null)));
    }
    for (String packer : List.of("shade", "jar-with-dependencies")) {
      table.add(packed(CLIENT, packer, "ServicesResourceTransformer"));
      table.add(packed(SHADED, packer, null));
    }

    List<Path> client = project.libraries(NO_BOM, CLIENT);
    table.add(onClassPath("without unused jars", CLIENT, without(client, UNUSED.pattern()), null));
    for (Path jar : without(client, UNUSED.pattern() + "|" + CLIENT.id)) {
      String id = artifactOf(jar);
      table.add(onClassPath("without " + id, CLIENT, without(client, id), "use " + id + ","));
    }
    table.add(onClassPath("with an older grpc-api", CLIENT, withOlder("grpc-api"), "grpc-bom"));
    List<Path> both = concat(project.libraries(NO_BOM, STUBS), project.libraries(NO_BOM, SHADED));
    table.add(onClassPath("with the stubs", SHADED, both, "not together with"));

    // Most BOMs change nothing for the shaded client, and those combinations need only one run.
    Set<Object> seen = new HashSet<>();
    return table.stream().filter(each -> seen.add(List.of(each.artifact, each.launch)));
  }

  @ParameterizedTest
  @MethodSource("combinations")
  void theServiceCountsOrFailsAtBuildWithARemedy(Combination combination) {
    List<String> options = new ArrayList<>();
    options.add("-Dapi=" + (combination.artifact == STUBS ? "stubs" : "client"));
    options.add("-Dserver=" + cluster.address());
    if (combination.remedy == null) {
      assertCounts(concat(options, combination.launch), COUNTED);
      return;
    }

    TallyProcess service = java(concat(options, combination.launch));

    assertThat(service.awaitExit(TIMEOUT)).as(service.stdout()).isEqualTo(1);
    assertThat(service.stderr())
        .containsPattern("java.lang.IllegalStateException: .*" + Pattern.quote(combination.remedy))
        .contains("TallyringClient$Builder.build(");
  }

  private static void assertCounts(List<String> arguments, String output) {
    String key = "run-" + runs++;
    TallyProcess service =
        java(concat(List.of("-Dnamespace=" + NAMESPACE, "-Dkey=" + key), arguments));

    assertThat(service.awaitExit(TIMEOUT)).as(service.stderr()).isZero();
    assertThat(service.stdout()).isEqualTo(output);
    assertThat(service.stderr().lines()).as("warnings").allMatch(line -> line.startsWith("SLF4J"));
    assertThat(cluster.api().counts(NAMESPACE, "clicks", List.of(key)))
        .isEqualTo(Map.of(key, 100L));
  }

  /** With bytecode verification, which rejects code that was compiled against another Protobuf. */
  private static TallyProcess java(List<String> arguments) {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    List<String> command =
        List.of(
            java,
            "-Xms128m",
            "-Xmx128m",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            // As in the manual, so that the JVM does not warn about Netty and Protobuf.
            "--illegal-native-access=allow",
            "--sun-misc-unsafe-memory-access=allow");
    return processes.startProgram("service", concat(command, arguments), Map.of());
  }

  private static Combination under(Platform platform, Artifact artifact, @Nullable String remedy) {
    return onClassPath(
        "under " + platform, artifact, project.libraries(platform, artifact), remedy);
  }

  private static Combination onClassPath(
      String name, Artifact artifact, List<Path> libraries, @Nullable String remedy) {
    return new Combination(name, artifact, launch(libraries), remedy);
  }

  private static List<String> launch(List<Path> libraries) {
    return List.of("-cp", path(concat(List.of(project.service()), libraries)), "shop.Service");
  }

  private static Combination packed(Artifact artifact, String packer, @Nullable String remedy) {
    List<String> launch = List.of("-jar", project.packed(artifact, packer).toString());
    return new Combination("packed by " + packer, artifact, launch, remedy);
  }

  /** Compiles only the module descriptor, and patches the service's classes into it. */
  private static Combination modular(
      Platform platform, Artifact artifact, String requires, @Nullable String remedy)
      throws IOException {
    Path module = Files.createTempDirectory(processes.directory(), "module");
    Path descriptor =
        Files.writeString(
            module.resolve("module-info.java"),
            "module shop { " + requires.replaceAll("\\S+", "requires $0;") + " }");
    String libraries = path(project.libraries(platform, artifact));
    ToolProvider javac = ToolProvider.findFirst("javac").orElseThrow();
    assertThat(javac.run(System.out, System.err, "-p", libraries, descriptor.toString())).isZero();
    List<String> launch =
        List.of(
            "--module-path=" + module + File.pathSeparator + libraries,
            "--patch-module=shop=" + project.service(),
            "--module=shop/shop.Service");
    return new Combination(
        "under " + platform + " in a module that requires " + requires, artifact, launch, remedy);
  }

  /** The client's libraries, with the minimum version of some. */
  private static List<Path> withOlder(String artifacts) {
    return concat(
        without(project.libraries(NO_BOM, CLIENT), artifacts),
        project.libraries(MINIMUM_VERSIONS, CLIENT).stream()
            .filter(jar -> artifactOf(jar).matches(artifacts))
            .toList());
  }

  private static List<Path> without(List<Path> jars, String artifacts) {
    return jars.stream().filter(jar -> !artifactOf(jar).matches(artifacts)).toList();
  }

  /** A repository stores a jar in GROUP/ARTIFACT/VERSION. */
  private static String artifactOf(Path jar) {
    return jar.getName(jar.getNameCount() - 3).toString();
  }

  private static String path(List<Path> entries) {
    return entries.stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator));
  }

  private static <T> List<T> concat(List<T> first, List<T> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }

  @Test
  void buildWarnsOfATransportWithAnotherVersionThanGrpcCore() {
    List<String> options = List.of("-Dapi=client", "-Dserver=" + cluster.address(), "-Dkey=mixed");
    TallyProcess service =
        java(
            concat(
                concat(options, List.of("-Dnamespace=" + NAMESPACE)),
                launch(withOlder("grpc-core"))));

    await()
        .untilAsserted(
            () -> assertThat(service.stderr()).contains("with grpc-core 1.70.0", "grpc-bom"));
    service.kill9();
  }

  /** The gRPC guide names the one exception. */
  @Test
  void everyReferenceResolvesWithTheMinimumVersions() throws IOException {
    assertThat(Linkage.unresolved(project.libraries(MINIMUM_VERSIONS, CLIENT)))
        .containsExactly("io.grpc.stub.ClientCalls.blockingV2UnaryCall");
  }

  /** The JVM runs on glibc, so this shows that the library stays unloaded, and not the crash. */
  @ParameterizedTest
  @CsvSource({"NO_BOM, true", "MINIMUM_VERSIONS, false"})
  void mutualTlsAvoidsTheNativeLibraryOnlyOnMusl(Platform platform, boolean musl, @TempDir Path tls)
      throws IOException {
    CertificateAuthority.in(tls, Instant.now())
        .issue(
            "shop",
            List.of("127.0.0.1"),
            Instant.now(),
            tls.resolve("shop.pem"),
            tls.resolve("shop.key"));
    String address = "127.0.0.1:" + Ports.base(0);
    TallyProcess nginx =
        Nginx.run(
            processes,
            tls,
            """
            server {
              listen %s ssl http2;
              ssl_certificate shop.pem; ssl_certificate_key shop.key;
              ssl_client_certificate ca.pem; ssl_verify_client on;
              location / { grpc_pass grpc://%s; }
            }
            """
                .formatted(address, cluster.address()));
    List<String> options =
        new ArrayList<>(List.of("-Dapi=client", "-Dserver=" + address, "-Dtls=" + tls));
    if (musl) {
      options.add("-Dmusl=" + tls);
    }

    assertCounts(
        concat(options, launch(project.libraries(platform, CLIENT))),
        COUNTED + "native TLS: " + !musl + "\n");
    nginx.terminate();
  }

  /** Released applications require the names that the JDK derives from the file names. */
  @ParameterizedTest
  @CsvSource({
    "proto, tallyring-proto",
    "proto/topology, tallyring-topology",
    "rpc/transport, tallyring-transport",
    "client, tallyring-client",
    "connectors/kafka, tallyring-kafka",
    "integrations/client-shaded, tallyring-client-shaded",
    "integrations/spring-boot-starter, tallyring-spring-boot-starter",
    "integrations/testing, tallyring-test"
  })
  void aPublishedJarHasAModuleName(String module, String artifact) throws IOException {
    Path jar = BuildPaths.root().resolve(module + "/target/" + artifact + "-" + VERSION + ".jar");
    try (JarFile file = new JarFile(jar.toFile())) {
      assertThat(file.getManifest().getMainAttributes().getValue("Automatic-Module-Name"))
          .isEqualTo(artifact.replace('-', '.'));
    }
  }

  @Test
  void theTestsOfAnExternalProjectPass() {
    assertThat(project.output())
        .containsPattern("Tests run: 1, Failures: 0, Errors: 0, Skipped: 0.* in shop.ClicksTest")
        .containsPattern("Tests run: 2, Failures: 0, Errors: 0, Skipped: 0.* in shop.ShopTest");
  }

  @Test
  void theStubExampleCountsOnceAndResumesItsWatchAfterALostResponse() throws IOException {
    try (Link link = Link.to(cluster.port())) {
      String server = "127.0.0.1:" + link.port();
      TallyProcess example =
          java(List.of("-cp", path(project.example()), "example.Clicks", server, "stubs"));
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
      assertThat(example.stdout())
          .contains("count: desk 3\n", "not acknowledged: INVALID_ARGUMENT");
    }
  }

  private static void type(TallyProcess program, String line) throws IOException {
    program.stdin().write((line + "\n").getBytes(UTF_8));
    program.stdin().flush();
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
        .allMatch(name ->
            name.matches("META-INF/(MANIFEST\\.MF|(LICENSE|NOTICE|license/).*)")
                || name.startsWith("META-INF/services/org.tallyring.shaded.")
                || name.startsWith("META-INF/native/liborg_tallyring_shaded_"));
  }
}
