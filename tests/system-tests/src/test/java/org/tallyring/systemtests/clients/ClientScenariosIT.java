package org.tallyring.systemtests.clients;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.proto.v1.CreateNamespaceRequest;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.NamespaceLimits;
import org.tallyring.systemtests.cluster.ProcessCluster;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.systemtests.driver.Scrape;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.proxy.Link;
import org.tallyring.systemtests.proxy.Nginx;
import org.tallyring.testkit.Tier;

/**
 * Runs the same scenarios through the Java, Python and Node.js libraries at once, against one real
 * server. In each, the final counts must equal the outcomes that the library reported.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag(Tier.INTEGRATIONS)
final class ClientScenariosIT {

  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  /** The settings of a client. It never blocks on a full buffer. */
  private record Settings(int deadlineMillis, int maxBuffered, int exitMillis, boolean handler) {
    static final Settings PATIENT = new Settings(120_000, 100_000, 30_000, true);
  }

  /**
   * The forms of an address, and whether the libraries accept them. SERVER is the aggregator, and
   * PROXY is the {@code host:port} of nginx for the library's protocol.
   */
  private static final Map<String, Boolean> ADDRESSES =
      Map.ofEntries(
          Map.entry("SERVER", true),
          Map.entry("http://SERVER", true),
          Map.entry("http://SERVER/", true),
          Map.entry(" SERVER, http://SERVER ", true),
          Map.entry("http://PROXY/tally", true),
          Map.entry("http://PROXY/tally/", true),
          Map.entry("", false),
          Map.entry("SERVER,", false),
          Map.entry("SERVER SERVER", false),
          Map.entry("ftp://SERVER", false),
          Map.entry("127.0.0.1:0", false),
          Map.entry("127.0.0.1:65536", false),
          Map.entry("127.0.0.1:port", false));

  /** The HTTP statuses of a proxy's own response that the libraries retry. */
  private static final List<Integer> RETRIED = List.of(200, 408, 429, 500, 502, 503, 504, 522);

  private static final List<Integer> FINAL = List.of(302, 400, 401, 403, 404, 413);

  @RegisterExtension static final Processes processes = new Processes();
  private final List<Library> libraries = List.of(Library.values());
  @AutoClose private Standalone cluster;

  @BeforeAll
  void startServer() {
    Library.build(processes);
    cluster = Standalone.start(processes);
  }

  private static String namespace(String scenario, Library library) {
    return scenario + "-" + library.name().toLowerCase(Locale.ROOT);
  }

  private void createNamespaces(String scenario, NamespaceLimits limits) {
    for (Library library : libraries) {
      NamespaceDefinition.Builder namespace =
          NamespaceDefinition.newBuilder()
              .setName(namespace(scenario, library))
              .addMetrics(MetricDefinition.newBuilder().setName("clicks"))
              .addMetrics(MetricDefinition.newBuilder().setName("revenue").setScale(2))
              .setLimits(limits);
      cluster
          .api()
          .admin()
          .createNamespace(CreateNamespaceRequest.newBuilder().setNamespace(namespace).build());
    }
  }

  private void createNamespaces(String scenario) {
    createNamespaces(scenario, NamespaceLimits.getDefaultInstance());
  }

  private List<Service> start(String scenario, Settings settings) {
    return start(scenario, settings, library -> cluster.address(), List.of());
  }

  private List<Service> start(
      String scenario,
      Settings settings,
      Function<Library, String> server,
      List<String> jvmOptions) {
    List<Service> services = new ArrayList<>();
    for (Library library : libraries) {
      String namespace = namespace(scenario, library);
      List<String> command = new ArrayList<>(library.command(jvmOptions));
      command.addAll(List.of(server.apply(library), namespace));
      List.of(settings.deadlineMillis, settings.maxBuffered, 0, settings.exitMillis)
          .forEach(number -> command.add(number.toString()));
      Map<String, String> environment =
          settings.handler ? Map.of() : Map.of("DRIVER_NO_HANDLER", "1");
      services.add(
          new Service(library, namespace, processes.startProgram(namespace, command, environment)));
    }
    services.forEach(service -> service.awaitLine("ready"));
    return services;
  }

  /**
   * The Java client finds the shards through the topology, so only a proxy sees all its traffic.
   */
  private List<Service> startBehind(String scenario, Link rest, Link grpc) {
    return start(
        scenario,
        Settings.PATIENT,
        library -> library == Library.JAVA ? cluster.address() : "127.0.0.1:" + rest.port(),
        List.of(
            "-Dhttps.proxyHost=127.0.0.1",
            "-Dhttps.proxyPort=" + grpc.port(),
            "-Dhttp.nonProxyHosts="));
  }

  @Test
  void invalidIncrementsFailAloneAndInputMeansTheSameAsOverRest() {
    createNamespaces("input");
    for (Service service : start("input", Settings.PATIENT)) {
      service.record("record", "before", 100);
      service.send("record", "clikcs", "typo", "1", "");
      service.send("record", "clicks", "", "1", "");
      service.send("record", "revenue", "lamp", "20", "");
      service.send("record", "revenue", "lamp", "0.05", "");
      service.record("record", "after", 100);
      service.flush();
      String event =
          "{\"key\":\"order\",\"metric\":\"clicks\",\"event_id\":\"order-2026-12-26-000123\"}";
      cluster.api().post("/v1/namespaces/" + service.namespace + "/events", event);
      service.send("await", "clicks", "order", "1", "order-2026-12-26-000123");
      service.send("nested", "clicks", "outer", "1", "");
      service.send("count", "revenue", "lamp");

      service.awaitLine("failed", "typo", "METRIC_NOT_FOUND");
      service.awaitLine("duplicate", "order");
      service.awaitLine("counted", "outer");
      service.awaitLine("counted", "outer-inner");
      service.awaitLine("count", "lamp", "20.05");
      service.exit();
      assertThat(service.outcomes()).containsEntry("", "failed").hasSize(5);
      service.assertCountsMatchOutcomes(cluster.api());
    }
  }

  @Test
  void countsQuotasValuesAndAmountsMeanTheSameInEachLibrary() {
    createNamespaces("decide");
    for (Service service : start("decide", Settings.PATIENT)) {
      cluster
          .api()
          .post(
              "/v1/namespaces/" + service.namespace + "/metrics",
              "{\"name\":\"level\",\"strategy\":\"last\"}");
      for (String level : List.of("5", "7", "5")) {
        service.send("acquire", "clicks", "plan", "2", "60000");
        service.send("next", "clicks", "ticket", level, "");
        service.send("value", "level", "tank", level, "");
        service.send("amounts", "revenue", "order", "19.99", "order-1");
      }
      service.flush();
      service.send("count", "level", "tank");
      service.send("count", "revenue", "order");

      service.awaitLine("allowed", "plan", "1", "1");
      service.awaitLine("allowed", "plan", "2", "0");
      service.awaitLine("denied", "plan", "2", "0");
      service.awaitLine("next", "ticket", "12");
      service.awaitLine("count", "tank", "5");
      service.awaitLine("count", "order", "19.99");
      assertThat(service.exit()).as("the log of %s", service.library).doesNotContain("plan");
      assertThat(service.outcomes()).isEmpty();
      assertThat(
              cluster.api().counts(service.namespace, "clicks", List.of("plan", "ticket", "order")))
          .isEqualTo(Map.of("plan", 2L, "ticket", 17L, "order", 1L));
    }
  }

  @Test
  void attributesMeanTheSameInEachLibrary() {
    createNamespaces("catalog");
    for (Service service : start("catalog", Settings.PATIENT)) {
      Map.of("mug", "9", "lamp", "5", "desk", "3")
          .forEach((key, delta) -> service.send("record", "clicks", key, delta, ""));
      service.flush();
      service.send("catalog");
      service.exit();

      assertThat(service.lines())
          .as("%s", service.library)
          .map(line -> line.replace('\t', ' '))
          .containsExactly(
              "ready",
              "flushed",
              "set 4 1",
              "failed color BAD_ATTRIBUTE",
              "page lamp home/a,b",
              "page desk home sale",
              "group home 17",
              "group sale 3",
              "badge home/a,b 1 1",
              "badge home 2 3",
              "count mug 9",
              "count pen 0",
              "count desk 3");
    }
  }

  /** In the soak, one of three shards also fails. */
  @Test
  void noSaleOvertakesItsRestock() {
    try (ProcessCluster failing =
        Tier.isSoak() ? ProcessCluster.startOfRanges(processes, 8) : null) {
      ClusterApi api = failing == null ? cluster.api() : failing.api();
      for (Library library : libraries) {
        api.createNamespace(
            NamespaceDefinition.newBuilder()
                .setName(namespace("order", library))
                .addMetrics(MetricDefinition.newBuilder().setName("stock").setMinimum(0))
                .setLimits(NamespaceLimits.newBuilder().setMaxRate(100)));
      }
      List<Service> services =
          start(
              "order",
              Settings.PATIENT,
              library -> failing == null ? cluster.address() : failing.address(),
              List.of());
      List<String> keys = IntStream.range(0, 20).mapToObj(key -> "item" + key).toList();
      // Each tick is a batch, and the rate limit makes some of them retry.
      AtomicInteger ticks = new AtomicInteger();
      await()
          .pollInterval(Duration.ofMillis(110))
          .until(() -> {
            int tick = ticks.incrementAndGet();
            if (tick == 8 && failing != null) {
              failing.role("shard-3").kill9();
            }
            services.forEach(service ->
                keys.forEach(key ->
                    service.send(
                        "record",
                        "stock",
                        key,
                        Integer.toString(tick % 2 == 1 ? tick : 1 - tick),
                        "")));
            return tick == 21;
          });

      for (Service service : services) {
        service.flush();
        service.exit();
        assertThat(service.outcomes()).as("the failures of %s", service.library).isEmpty();
        assertThat(api.counts(service.namespace, "stock", keys).values()).containsOnly(21L);
      }
    }
  }

  @Test
  void aGaugeEndsOnItsLastValueAfterAServerPause() {
    createNamespaces("gauge");
    List<Service> services = start("gauge", Settings.PATIENT);
    for (Service service : services) {
      cluster
          .api()
          .post(
              "/v1/namespaces/" + service.namespace + "/metrics",
              "{\"name\":\"level\",\"strategy\":\"last\"}");
      service.send("value", "level", "tank", "0", "");
      service.flush();
    }
    cluster.process().pause();
    try {
      // The first batches wait in the server's sockets, and the others age in the clients.
      AtomicInteger ticks = new AtomicInteger();
      await()
          .pollInterval(Duration.ofMillis(110))
          .until(() -> {
            int level = ticks.incrementAndGet();
            if (level <= 20) {
              services.forEach(service -> service.send("value", "level", "tank", "" + level, ""));
            }
            return level == 25;
          });
    } finally {
      cluster.process().resume();
    }

    Map<Library, Map<String, Long>> levels = new EnumMap<>(Library.class);
    for (Service service : services) {
      service.flush();
      service.exit();
      levels.put(
          service.library, cluster.api().counts(service.namespace, "level", List.of("tank")));
    }
    assertThat(levels.values()).as("%s", levels).containsOnly(Map.of("tank", 20L));
  }

  @Test
  void aProgramWithoutHandlerOrCloseLosesNothingAndLogsItsTypo() {
    createNamespaces("exit");
    for (Service service : start("exit", new Settings(120_000, 100_000, 30_000, false))) {
      service.record("record", "key", 1_000);
      service.send("record", "clikcs", "typo", "1", "");

      assertThat(service.exit()).as("%s", service.library).contains("clikcs");
      service.assertCountsMatchOutcomes(cluster.api());
    }
  }

  @Test
  void sigtermFlushesAndThenEndsAProgramWithoutASignalHandler() {
    createNamespaces("sigterm");
    List<Service> services = start("sigterm", Settings.PATIENT);
    cluster.process().pause();
    try {
      for (Service service : services) {
        service.record("record", "key", 1_000);
        service.ping();
        service.sendSigterm();
      }
    } finally {
      cluster.process().resume();
    }

    for (Service service : services) {
      assertThat(service.awaitExit()).as("%s", service.library).isEqualTo(143);
      assertThat(service.outcomes()).as("%s", service.library).isEmpty();
      service.assertCountsMatchOutcomes(cluster.api());
    }
  }

  @Test
  void incrementsSurviveACrashOrAreReported() throws IOException {
    List.of("crash", "late", "short").forEach(this::createNamespaces);
    List<Service> running = start("crash", Settings.PATIENT);
    running.forEach(service -> service.record("await", "early", 100));
    running.forEach(Service::flush);
    running.forEach(service -> service.record("record", "in-flight", 2_000));
    cluster.process().kill9();
    running.forEach(service -> service.record("await", "down", 100));

    // These start during the outage, and fill their buffers.
    List<Service> late = start("late", new Settings(120_000, 500, 30_000, true));
    late.forEach(service -> service.record("try", "tried", 1_000));
    late.forEach(service -> service.record("record", "overflowing", 10));
    late.forEach(Service::ping);
    Instant recorded = Instant.now();

    // For these, the outage is longer than the deadline, and then than the process.
    List<Service> impatient = start("short", new Settings(1_000, 100_000, 200, true));
    for (Service service : impatient) {
      service.record("record", "expired", 20);
      service.record("await", "awaited", 20);
    }
    impatient.forEach(Service::flush);
    for (Service service : impatient) {
      service.record("record", "at-exit", 20);
      service.exit();
    }
    Instant restarting = Instant.now();
    cluster.restart();

    for (Service service : running) {
      service.flush();
      service.exit();
      assertThat(service.outcomes().values()).hasSize(200).isSubsetOf("counted", "duplicate");
      service.assertCountsMatchOutcomes(cluster.api());
    }
    for (Service service : late) {
      service.flush();
      service.exit();
      // The Java client bounds its buffer in bytes, so it holds only about 500.
      Map<String, String> outcomes = service.outcomes();
      assertThat(outcomes.values()).hasSizeBetween(400, 600).containsOnly("dropped", "failed");
      assertThat(outcomes.values()).filteredOn("failed"::equals).hasSize(10);
      service.assertCountsMatchOutcomes(cluster.api());
      assertThat(eventTimes(service.namespace))
          .as("%s recorded before %s", service.library, recorded)
          .hasSize(1_010 - outcomes.size())
          .allMatch(time -> time.isBefore(restarting.plusSeconds(2)));
    }
    for (Service service : impatient) {
      assertThat(service.outcomes().values()).hasSize(60).containsOnly("failed");
      service.assertCountsMatchOutcomes(cluster.api());
    }
  }

  private List<Instant> eventTimes(String namespace) throws IOException {
    List<Instant> times = new ArrayList<>();
    for (String line :
        cluster
            .tally()
            .run("log", "--all", "--counted", "--namespace", namespace, "--output", "json")
            .lines()) {
      JsonNode row = new ObjectMapper().readTree(line);
      times.add(Instant.parse(row.path("event_time").asText()));
    }
    return times;
  }

  @Test
  void aLostResponseIsRetriedWithoutCountingTwice() throws IOException {
    createNamespaces("lost");
    try (Link rest = Link.to(cluster.port());
        Link grpc = Link.ofHttpProxy()) {
      List<Service> services = startBehind("lost", rest, grpc);
      services.forEach(service -> service.record("await", "connect", 100));
      services.forEach(Service::flush);

      List.of(rest, grpc).forEach(Link::dropResponses);
      for (Service service : services) {
        List<String> keys = service.record("await", "unacknowledged", 20);
        service.send("record", "clikcs", "typo", "1", "");
        await()
            .atMost(TIMEOUT)
            .until(() -> cluster.api().counts(service.namespace, "clicks", keys).containsValue(1L));
        assertThat(service.outcomes()).doesNotContainKeys(keys.toArray(String[]::new));
      }
      List.of(rest, grpc).forEach(Link::reset);

      for (Service service : services) {
        service.flush();
        service.awaitLine("failed", "typo", "METRIC_NOT_FOUND");
        service.exit();
        assertThat(service.outcomes().values())
            .filteredOn(outcome -> !outcome.equals("failed"))
            .hasSize(120)
            .isSubsetOf("counted", "duplicate");
        service.assertCountsMatchOutcomes(cluster.api());
      }
    }
  }

  @Test
  void aConnectionThatStaysSilentIsReplaced() {
    createNamespaces("silent");
    Map<Library, Link> links = new EnumMap<>(Library.class);
    try {
      libraries.forEach(library -> links.put(library, Link.to(cluster.port())));
      links.values().forEach(Link::ignoreNextConnection);
      List<Service> services =
          start(
              "silent",
              Settings.PATIENT,
              library -> "127.0.0.1:" + requireNonNull(links.get(library)).port(),
              List.of());
      services.forEach(service -> service.record("await", "key", 20));

      for (Service service : services) {
        service.flush();
        String log = service.exit();
        assertThat(service.outcomes().values()).as(log).hasSize(20).containsOnly("counted");
        service.assertCountsMatchOutcomes(cluster.api());
        if (service.library == Library.JAVA) {
          assertThat(log).contains("no handshake within 8 s");
        }
      }
    } finally {
      links.values().forEach(Link::close);
    }
  }

  @Test
  void aQuotaIsDecidedAfterANatHasForgottenTheIdleConnections() {
    createNamespaces("nat");
    try (Link rest = Link.to(cluster.port());
        Link grpc = Link.ofHttpProxy()) {
      List<Service> services = startBehind("nat", rest, grpc);
      services.forEach(service -> service.send("acquire", "clicks", "plan", "9", "60000"));
      services.forEach(service -> service.awaitLine("allowed", "plan", "1", "8"));
      for (Link link : List.of(rest, grpc)) {
        await().until(() -> link.idleTime().toMillis() > 6_000);
      }
      List.of(rest, grpc).forEach(Link::forgetConnections);

      // Below the 10 s after which the libraries abandon any silent connection.
      services.forEach(service -> service.send("acquire", "clicks", "plan", "9", "9000"));

      for (Service service : services) {
        service.ping();
        assertThat(service.lines()).as("%s", service.library).contains("allowed\tplan\t2\t7");
        service.exit();
      }
    }
  }

  @Test
  void aHostNameMayHaveUnderscoresAsInDockerCompose() throws IOException {
    createNamespaces("compose");
    // Unlike one in a container, this server is on loopback, and so rejects unknown names.
    String host = "shop_tally_1.localhost";
    Path hosts =
        Files.writeString(processes.directory().resolve("hosts"), "127.0.0.1 " + host + "\n");
    for (Service service :
        start(
            "compose",
            Settings.PATIENT,
            library -> host + ":" + cluster.port(),
            List.of("-Djdk.net.hosts.file=" + hosts))) {
      service.record("await", "key", 1);
      service.awaitLine("counted", "key-0");
      service.exit();
    }
  }

  private static String proxied(Nginx nginx, Library library) {
    return library == Library.JAVA ? "http://" + nginx.grpcAddress() + "/tally" : nginx.url();
  }

  @Test
  void theLibrariesAcceptTheSameAddressesAndRetryTheSameResponsesOfAProxy() throws IOException {
    createNamespaces("nginx");
    try (Nginx nginx = Nginx.start(processes, cluster.address())) {
      List<Service> services =
          start("nginx", Settings.PATIENT, library -> proxied(nginx, library), List.of());
      ADDRESSES.forEach((form, accepted) -> assertAddress(services, nginx, form, accepted));
      for (int status : RETRIED) {
        assertRetried(services, nginx, status);
      }
      for (int status : FINAL) {
        assertFinal(services, nginx, status);
      }
      for (Service service : services) {
        service.exit();
        service.assertCountsMatchOutcomes(cluster.api());
      }
    }
  }

  private void assertAddress(List<Service> services, Nginx nginx, String form, boolean accepted) {
    String key = "<" + form + ">";
    for (Service service : services) {
      String proxy = URI.create(proxied(nginx, service.library)).getAuthority();
      service.send(
          "connect", form.replace("SERVER", cluster.address()).replace("PROXY", proxy), key);
    }
    for (Service service : services) {
      service.ping();
      assertThat(service.lines())
          .as("%s", service.library)
          .contains((accepted ? "connected\t" : "invalid\t") + key);
    }
  }

  /** The Java client writes to the shards, so only its reads pass the proxy. */
  private static void assertRetried(List<Service> services, Nginx nginx, int status)
      throws IOException {
    nginx.respondWith(status);
    for (Service service : services) {
      service.record("await", "write-" + status, 1);
      service.send("top", "clicks", "read-" + status);
    }
    for (Service service : services) {
      List<String> paths =
          service.library == Library.JAVA
              ? List.of("/GetTopK")
              : List.of(service.namespace + "/events", service.namespace + "/metrics");
      for (String path : paths) {
        await(service.library + " to retry " + status).until(() -> nginx.requests(path) > 1);
      }
    }
    nginx.forward();
    for (Service service : services) {
      service.awaitLine("top", "read-" + status);
      service.awaitLine("counted", "write-" + status + "-0");
    }
  }

  private static void assertFinal(List<Service> services, Nginx nginx, int status)
      throws IOException {
    nginx.respondWith(status);
    for (Service service : services) {
      String write = service.record("await", "write-" + status, 1).get(0);
      service.send("top", "clicks", "read-" + status);
      service.flush();
      assertThat(service.outcomes())
          .as("%s", service.library)
          .containsEntry("read-" + status, "failed")
          .containsEntry(write, service.library == Library.JAVA ? "counted" : "failed");
    }
    nginx.forward();
  }

  @Test
  void aRateLimitDelaysIncrementsWithoutLosingThem() {
    createNamespaces("limited", NamespaceLimits.newBuilder().setMaxRate(200).build());
    List<Service> services = start("limited", Settings.PATIENT);
    // One large batch may overdraw the limit, and then only the next one is rejected.
    for (Service service : services) {
      service.record("record", "first", 800);
      service.flush();
      service.record("record", "second", 50);
    }
    services.forEach(Service::flush);

    String metrics = String.join("\n", Scrape.of(cluster.address()).samples());
    for (Service service : services) {
      service.exit();
      assertThat(metrics)
          .containsPattern("tallyring_limited_increments_total\\{.*\"" + service.namespace + "\"");
      assertThat(service.outcomes()).isEmpty();
      service.assertCountsMatchOutcomes(cluster.api());
    }
  }
}
