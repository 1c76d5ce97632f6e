package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.client.TallyringClient;
import org.tallyring.proto.v1.Amount;
import org.tallyring.proto.v1.DeleteNamespaceRequest;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.RowFailure;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.Scrape;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;

/**
 * Fills a small heap with each kind of growth in turn. The process must live, a small namespace
 * must have no failed write, and the shard must recover.
 */
@Tag(Tier.INTEGRATIONS)
final class FullHeapIT {

  private static final String NEIGHBOUR = "neighbour";
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final int METRICS = 64;
  private static final int ROWS = 2_000;

  @RegisterExtension static final Processes processes = new Processes();

  @AutoClose private static Standalone server;
  private static int neighbourWrites;

  private final Random random = new Random(Seed.get());
  private final long startMillis = System.currentTimeMillis() - Duration.ofMinutes(30).toMillis();
  private final MetricDefinition.Builder metric = MetricDefinition.newBuilder();
  private String namespace = "";
  private int rows;

  @BeforeAll
  static void start() {
    server =
        Standalone.start(
            processes,
            List.of("-Xmx128m", "-XX:+UseSerialGC", "-XX:+ExitOnOutOfMemoryError"),
            Standalone.RANGES);
    server
        .api()
        .createNamespace(
            NamespaceDefinition.newBuilder()
                .setName(NEIGHBOUR)
                .addMetrics(MetricDefinition.newBuilder().setName("m0")));
  }

  @AfterEach
  void recoversAfterDeletion() {
    server
        .api()
        .admin()
        .deleteNamespace(DeleteNamespaceRequest.newBuilder().setName(namespace).build());
    await().atMost(TIMEOUT).until(() -> usage() < 0.5);
    writeAsNeighbour();
    assertThat(count(NEIGHBOUR, "known")).isEqualTo(neighbourWrites);
  }

  @Test
  void keys() {
    create("keys", 1);
    String padding = "x".repeat(480);
    IntFunction<Increment.Builder> newKey = i -> row(0, "new" + i + padding);
    assertApplied(request(i -> row(0, "known")));
    fill(() -> request(newKey), ErrorReason.ERROR_REASON_TOO_MANY_KEYS, "keys");
    for (int i = 0; i < 10; i++) {
      send(request(newKey));
      assertApplied(request(same -> row(0, "known")));
    }
    long increments = server.api().increments();

    server.process().kill9();
    server.restart();

    await().atMost(TIMEOUT).ignoreExceptions().until(() -> server.api().increments() == increments);
    assertThat(count(namespace, "known")).isEqualTo(11L * ROWS);
    writeAsNeighbour();
    server
        .tally()
        .run("backup", "--to", processes.directory().resolve("backup").toString())
        .assertSuccess();
    try (TallyringClient client = TallyringClient.builder().servers(server.address()).build()) {
      client.namespaces().createMetric(namespace, "added");
      client.namespaces().deleteKeysWithPrefix(namespace, "new");
    }
    assertApplied(request(newKey));
  }

  @Test
  void countsOfExistingKeys() {
    metric.getMaxBuilder();
    create("values", METRICS);
    IntFunction<Increment.Builder> value =
        i ->
            row(i / 10_000 % METRICS, "k" + i % 10_000).setValue(Amount.newBuilder().setInteger(i));
    fill(() -> request(value), ErrorReason.ERROR_REASON_OVERLOADED, "counts of metric m");
  }

  @Test
  void hits() {
    metric.getSlidingWindowBuilder().setHorizonMillis(60_000);
    create("hits", METRICS);
    fill(
        () -> request(i -> spread(i).setEventTimeMillis(startMillis + i / ROWS)),
        ErrorReason.ERROR_REASON_OVERLOADED,
        "hits of metric m");

    RecordRequest.Builder later = request(i -> row(i % METRICS, "k" + i).clearEventTimeMillis());
    await().atMost(TIMEOUT).until(() -> send(later).getApplied() == ROWS);
  }

  @Test
  void sketches() {
    metric.getDistinctBuilder();
    create("sketches", METRICS);
    fill(
        () -> request(i -> spread(i).setUser(randomId())),
        ErrorReason.ERROR_REASON_OVERLOADED,
        "sketches of metric m");
  }

  @Test
  void labelCombinations() {
    metric.addLabels("a").addLabels("b").addLabels("c");
    create("labels", 1);
    Supplier<String> value = () -> random.nextInt(100) + "x".repeat(300);
    fill(
        () ->
            request(i ->
                row(0, "k" + i % 100)
                    .putLabels("a", value.get())
                    .putLabels("b", value.get())
                    .putLabels("c", value.get())),
        ErrorReason.ERROR_REASON_TOO_MANY_KEYS,
        "labels of metric m0");
  }

  /**
   * Accepted requests are too compact to fill the heap in time, so these leave final rejections.
   */
  @Test
  void requestIds() {
    create("requests", 1);
    RecordRequest.Builder first = request(i -> row(0, "known")).setRequestId(randomId());
    assertApplied(first);
    RecordRequest.Builder invalid = first.clone().clearIncrements();
    // A rejection describes 20 rows per range.
    for (int i = 0; i < 25 * Standalone.RANGES; i++) {
      invalid.addIncrements(row(0, "k" + i).setEventTimeMillis(2 * startMillis));
    }
    fill(() -> invalid.setRequestId(randomId()), ErrorReason.ERROR_REASON_OVERLOADED, "requests");

    assertThat(send(first).getDuplicate()).isEqualTo(ROWS);
    assertThat(count(namespace, "known")).isEqualTo(ROWS);
  }

  private void create(String name, int metrics) {
    namespace = name;
    NamespaceDefinition.Builder definition = NamespaceDefinition.newBuilder().setName(name);
    IntStream.range(0, metrics).forEach(i -> definition.addMetrics(metric.setName("m" + i)));
    server.api().createNamespace(definition);
  }

  /** Sends requests until several were rejected for memory, with the consumer in the message. */
  private void fill(Supplier<RecordRequest.Builder> requests, ErrorReason reason, String consumer) {
    for (int rejected = 0; rejected < 5; ) {
      Optional<String> message =
          send(requests.get()).getFailuresList().stream()
              .filter(failure -> failure.getReason() == reason)
              .map(RowFailure::getMessage)
              .findFirst();
      if (message.isPresent()) {
        assertThat(message.get())
            .contains("Namespace " + namespace + " uses the most, mainly for " + consumer);
        rejected++;
      }
      writeAsNeighbour();
    }
    assertThat(usage()).isGreaterThan(0.9);
  }

  private void writeAsNeighbour() {
    assertApplied(
        RecordRequest.newBuilder()
            .setNamespace(NEIGHBOUR)
            .setRequestId(
                ByteString.copyFromUtf8(Long.toHexString(Long.MIN_VALUE + neighbourWrites)))
            .addIncrements(row(0, "known"))
            .addIncrements(row(0, "new" + neighbourWrites)));
    neighbourWrites++;
  }

  private RecordRequest.Builder request(IntFunction<Increment.Builder> row) {
    RecordRequest.Builder request =
        RecordRequest.newBuilder().setNamespace(namespace).setPartial(true);
    for (int i = 0; i < ROWS; i++) {
      request.addIncrements(row.apply(rows++));
    }
    return request;
  }

  /** Passes the same keys through one metric after the other. */
  private Increment.Builder spread(int i) {
    return row(i / 5_000 % METRICS, "k" + i % 5_000);
  }

  private Increment.Builder row(int metricNumber, String key) {
    return Increment.newBuilder()
        .setMetric("m" + metricNumber)
        .setKey(ByteString.copyFromUtf8(key))
        .setEventTimeMillis(startMillis);
  }

  private ByteString randomId() {
    return ByteString.copyFromUtf8(HexFormat.of().toHexDigits(random.nextLong()));
  }

  private static RecordResponse send(RecordRequest.Builder request) {
    return server.api().counters().record(request.build());
  }

  private static void assertApplied(RecordRequest.Builder request) {
    RecordResponse response = send(request);
    assertThat(response.getApplied())
        .as(response.getError().getMessage())
        .isEqualTo(request.getIncrementsCount());
  }

  private static long count(String name, String key) {
    return server.api().counts(name, "m0", List.of(key)).getOrDefault(key, 0L);
  }

  /** The used fraction of the budget. */
  private static double usage() {
    Scrape scrape = Scrape.of(server.address());
    return scrape.sum("tallyring_state_memory_used_bytes")
        / scrape.sum("tallyring_state_memory_limit_bytes");
  }
}
