package org.tallyring.systemtests;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.commons.io.file.PathUtils;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.client.Increment;
import org.tallyring.client.MetricOptions;
import org.tallyring.client.TallyringClient;
import org.tallyring.kafka.PartitionProgress;
import org.tallyring.kafka.TopicReader;
import org.tallyring.kafka.TopicSettings;
import org.tallyring.kafka.TopicStart;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.KafkaBroker;
import org.tallyring.systemtests.driver.SchemaRegistryStub;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;

/** Scenarios for Kafka topics and their readers. Each case has its own topic and namespace. */
abstract class TopicCases {

  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final List<String> KEYS = IntStream.range(0, 20).mapToObj(i -> "p" + i).toList();

  abstract Standalone cluster();

  abstract KafkaBroker broker();

  abstract Path dataDirectory();

  /** An in-process reader that counts each record's value as a key. */
  private final class Reader implements AutoCloseable {

    final TallyringClient client;
    final TopicReader topic;
    final CompletableFuture<Void> running;

    Reader(String name, TopicStart start, Map<String, String> properties) {
      this(name, start, properties, key -> Increment.of("clicks", key));
    }

    Reader(
        String name,
        TopicStart start,
        Map<String, String> properties,
        Function<String, Increment> mapping) {
      client = TallyringClient.builder().servers(cluster().address()).namespace(name).build();
      client.namespaces().create(name, List.of("clicks"));
      topic =
          TopicReader.open(
              client,
              new TopicSettings(broker().address(), name, name, start, properties),
              message -> mapping.apply(new String(message.value(), ISO_8859_1)));
      running = CompletableFuture.runAsync(topic::run, task -> new Thread(task, name).start());
      until(() -> running.isDone() || !topic.progress().isEmpty());
    }

    @Override
    public void close() {
      topic.close();
      running.join();
      client.close();
    }
  }

  private static void until(Callable<Boolean> condition) {
    await().atMost(TIMEOUT).ignoreExceptions().until(condition);
  }

  private void createTopic(String topic, int partitions) {
    try (Admin admin = broker().admin()) {
      until(() ->
          admin.createTopics(List.of(new NewTopic(topic, partitions, (short) 1))).all().get()
              == null);
      until(() -> !admin.describeTopics(List.of(topic)).allTopicNames().get().isEmpty());
    }
  }

  private void send(String topic, int partition, int records) {
    send(topic, partition, records, i -> KEYS.get(i % KEYS.size()));
  }

  private void send(String topic, int partition, int records, IntFunction<String> value) {
    try (KafkaProducer<String, String> producer = broker().producer(Map.of("batch.size", "1024"))) {
      long now = System.currentTimeMillis();
      for (int i = 0; i < records; i++) {
        var _ =
            producer.send(
                new ProducerRecord<>(topic, partition, now - records + i, null, value.apply(i)));
      }
    }
  }

  private long total(String namespace, String metric) {
    return cluster().api().counts(namespace, metric, KEYS).values().stream()
        .mapToLong(Long::longValue)
        .sum();
  }

  private void awaitTotal(String namespace, String metric, long expected) {
    await()
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .untilAsserted(() -> assertThat(total(namespace, metric)).isEqualTo(expected));
  }

  private TallyProcess command(String topic, String namespace, String... extraOptions) {
    List<String> options =
        new ArrayList<>(
            List.of(
                "--bootstrap",
                broker().address(),
                "--topic",
                topic,
                "--namespace",
                namespace,
                "--create"));
    options.addAll(List.of(extraOptions));
    if (!options.contains("--key")) {
      options.addAll(List.of("--key", "product"));
    }
    return cluster().tally().begin("kafka", options.toArray(String[]::new));
  }

  private static String order(int i) {
    return "{\"product\":\""
        + KEYS.get(i % KEYS.size())
        + "\",\"qty\":3,\"id\":\"o"
        + i / 2
        + "\"}";
  }

  @Test
  void theStartAppliesOnceAndDeletedRecordsAreReported() throws Exception {
    createTopic("late", 2);
    send("late", 0, 50);
    new Reader("late", TopicStart.END, Map.of()).close();

    send("late", 0, 100);
    send("late", 1, 100);
    try (Admin admin = broker().admin()) {
      admin.createPartitions(Map.of("late", NewPartitions.increaseTo(3))).all().get();
      admin
          .deleteRecords(Map.of(new TopicPartition("late", 0), RecordsToDelete.beforeOffset(60)))
          .all()
          .get();
    }
    send("late", 2, 100);

    try (Reader reader = new Reader("late", TopicStart.END, Map.of())) {
      awaitTotal("late", "clicks", 290);
      assertThat(reader.topic.lost()).isEqualTo(10);
    }
    assertThat(total("late", "clicks")).isEqualTo(290);
  }

  @Test
  void aRecreatedTopicIsReadFromItsBeginningWithTheConsumerProtocol() throws Exception {
    createTopic("again", 1);
    try (Reader reader = new Reader("again", TopicStart.END, Map.of("group.protocol", "consumer"));
        Admin admin = broker().admin()) {
      send("again", 0, 300);
      awaitTotal("again", "clicks", 300);
      admin.deleteTopics(List.of("again")).all().get();
      createTopic("again", 1);
      send("again", 0, 500);

      awaitTotal("again", "clicks", 800);
      assertThat(reader.topic.duplicates()).isZero();
    }
    assertThat(total("again", "clicks")).isEqualTo(800);
  }

  @Test
  void recordsAtTheOffsetsOfATruncatedLogAreCountedOnce() throws Exception {
    createTopic("cut", 1);
    send("cut", 0, 1_000, i -> i == 999 ? "last" : KEYS.get(i % KEYS.size()));
    // Holds the reader at its last record. It then loses its partition before it has committed.
    CompletableFuture<Boolean> released = new CompletableFuture<>();
    try (Reader reader =
        new Reader(
            "cut",
            TopicStart.BEGINNING,
            Map.of("max.poll.interval.ms", "5000"),
            key -> Increment.of("clicks", key.equals("last") && released.join() ? "p0" : key))) {
      try (Admin admin = broker().admin()) {
        awaitTotal("cut", "clicks", 999);
        until(() ->
            admin.describeConsumerGroups(List.of("cut")).all().get().values().stream()
                .allMatch(group -> group.members().isEmpty()));
        broker().truncate("cut");
        send("cut", 0, 300);
      } finally {
        released.complete(true);
      }

      awaitTotal("cut", "clicks", 1_300);
      assertThat(reader.topic.duplicates()).isZero();
    }
    try (Admin admin = broker().admin()) {
      admin.deleteConsumerGroups(List.of("cut")).all().get();
    }
    try (Reader reader = new Reader("cut", TopicStart.BEGINNING, Map.of())) {
      until(() -> reader.topic.progress().get(0).lag() == 0);
    }
    assertThat(total("cut", "clicks")).isEqualTo(1_300);
  }

  /** Sends records, and runs a new reader until it has committed the offset {@code end}. */
  private TopicReader sendAndRead(String name, int records, long end) {
    send(name, 0, records);
    try (Reader reader = new Reader(name, TopicStart.BEGINNING, Map.of())) {
      until(() -> reader.topic.progress().get(0).equals(new PartitionProgress(0, end, 0)));
      return reader.topic;
    }
  }

  @Test
  void newAndRunningReadersRereadAfterARollbackOfTheDataDirectory() throws IOException {
    for (String name : List.of("stopped", "running")) {
      createTopic(name, 1);
      sendAndRead(name, 40, 40);
    }
    Path copy = dataDirectory().resolveSibling("older");
    cluster().process().pause();
    PathUtils.copyDirectory(dataDirectory(), copy);
    cluster().process().resume();
    sendAndRead("stopped", 40, 80);
    sendAndRead("running", 40, 80);

    // Holds the reader between its check and its write, so that only the shard can detect the loss.
    CompletableFuture<Boolean> held = new CompletableFuture<>();
    CompletableFuture<Boolean> released = new CompletableFuture<>();
    try (Reader reader =
        new Reader(
            "running",
            TopicStart.BEGINNING,
            Map.of(),
            key -> {
              if (key.equals("p1")) {
                held.complete(true);
                released.join();
              }
              return Increment.of("clicks", key);
            })) {
      try {
        send("running", 0, 1);
        awaitTotal("running", "clicks", 81);
        send("running", 0, 1, i -> "p1");
        until(held::isDone);
        cluster().process().kill9();
        PathUtils.deleteDirectory(dataDirectory());
        Files.move(copy, dataDirectory());
        cluster().restart();
        awaitTotal("running", "clicks", 40);
      } finally {
        released.complete(true);
      }
      awaitTotal("running", "clicks", 82);
      assertThat(reader.running).isNotDone();
    }
    sendAndRead("stopped", 40, 120);

    assertThat(total("running", "clicks")).isEqualTo(82);
    assertThat(total("stopped", "clicks")).isEqualTo(120);
  }

  @Test
  void aResetARejectionAndADeletedMetricCauseNoReread() throws Exception {
    createTopic("kept", 1);
    sendAndRead("kept", 10, 10);
    try (Admin admin = broker().admin()) {
      admin
          .alterConsumerGroupOffsets(
              "kept", Map.of(new TopicPartition("kept", 0), new OffsetAndMetadata(20)))
          .all()
          .get();
    }
    assertThat(sendAndRead("kept", 10, 20).counted()).isZero();
    assertThat(sendAndRead("kept", 10, 30).counted()).isEqualTo(10);

    send("kept", 0, 5);
    try (Reader overflowing =
        new Reader(
            "kept",
            TopicStart.BEGINNING,
            Map.of(),
            key -> Increment.builder("clicks", key).delta(Long.MAX_VALUE).build())) {
      awaitCommitted("kept", "kept", 35);
      assertThat(overflowing.topic.counted()).isZero();
    }
    assertThat(sendAndRead("kept", 5, 40).counted()).isEqualTo(5);

    try (TallyringClient client = TallyringClient.builder().servers(cluster().address()).build()) {
      client.namespaces().createMetric("kept", "other");
      client.namespaces().deleteMetric("kept", "clicks");
      client.namespaces().createMetric("kept", "clicks");
      client.namespaces().deleteMetric("kept", "other");
    }
    awaitTotal("kept", "clicks", 0);
    assertThat(sendAndRead("kept", 10, 50).counted()).isEqualTo(10);
  }

  @Test
  void namespacesAndMetricsCountATopicIndependently() {
    createTopic("orders", 2);
    String frame = "\0\0\0\0\1";
    send("orders", 0, 100, TopicCases::order);
    send("orders", 1, 100, i -> frame + order(i));
    send("orders", 1, 1, i -> frame + "\6avro");
    // Sends each event twice, with different timestamps.
    createTopic("retried", 1);
    send("retried", 0, 100, i -> order(i / 2 * 2));

    Map<String, TallyProcess> readers = new HashMap<>();
    readers.put("orders", command("orders", "eu", "--metric", "orders"));
    readers.put("other", command("orders", "us", "--metric", "orders"));
    readers.put("retried", command("retried", "retried", "--event-id", "id"));
    awaitTotal("eu", "orders", 200);
    TallyProcess units = command("orders", "eu", "--metric", "units", "--delta", "qty");

    awaitTotal("us", "orders", 200);
    awaitTotal("eu", "units", 600);
    awaitTotal("retried", "clicks", 50);
    readers.values().forEach(TallyProcess::terminate);
    until(() -> units.stderr().contains("--schema-registry"));
    units.terminate();
    assertThat(units.stdout()).isEqualTo("counted 200, left out 1\n");
    assertThat(readers.values())
        .noneMatch(reader -> reader.stderr().contains("already used with another"));
  }

  @Test
  void aReaderStopsAtAnotherScaleAndSkipsNothing() {
    createTopic("rescaled", 1);
    send("rescaled", 0, 10, TopicCases::order);
    String[] options = {"--group", "rescaled", "--metric", "units", "--delta", "qty"};
    TallyProcess stale = command("rescaled", "rescaled", options);
    awaitCommitted("rescaled", "rescaled", 10);
    try (TallyringClient client = TallyringClient.builder().servers(cluster().address()).build()) {
      client.namespaces().createMetric("rescaled", "other");
      client.namespaces().deleteMetric("rescaled", "units");
      client.namespaces().createMetric("rescaled", "units", MetricOptions.defaults().scale(2));
    }
    cluster().awaitLatestDefinition("rescaled");

    send("rescaled", 0, 5, TopicCases::order);

    assertThat(stale.awaitExit(TIMEOUT)).isOne();
    assertThat(stale.stderr()).contains("metric units now has another scale");
    TallyProcess restarted = command("rescaled", "rescaled", options);
    awaitTotal("rescaled", "units", 1_500);
    restarted.terminate();
  }

  @Test
  void recordsThatAWrongKeyRejectedAreCountedByTheCorrectedRun() {
    createTopic("typo", 1);
    send("typo", 0, 1, i -> "{\"product\":\"p0\"}");
    send("typo", 0, 3, i -> "{\"sku\":\"p1\"}");
    TallyProcess wrong = command("typo", "typo", "--from", "beginning");
    until(() -> wrong.stderr().contains("typo-0:3: rejected"));
    wrong.terminate();

    TallyProcess corrected = command("typo", "typo", "--key", "sku", "--from", "beginning");

    awaitTotal("typo", "clicks", 4);
    corrected.terminate();
    assertThat(corrected.stdout()).isEqualTo("counted 3, left out 0\n");
    assertThat(corrected.stderr()).contains("--from has no effect");
    assertThat(wrong.stderr()).doesNotContain("--from");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 100})
  void aReaderInTheFormerDefaultGroupIsResumed(int counted) {
    String name = "upgraded" + counted;
    String group = "tallyring." + name + ".clicks";
    createTopic(name, 1);
    send(name, 0, 40, TopicCases::order);
    TallyProcess former = command(name, name, "--group", group, "--from", "end");
    awaitCommitted(group, name, 40);
    send(name, 0, counted, TopicCases::order);
    awaitCommitted(group, name, 40 + counted);
    former.terminate();
    send(name, 0, 100, TopicCases::order);

    TallyProcess upgraded = command(name, name, "--from", "end");

    awaitTotal(name, "clicks", counted + 100);
    upgraded.terminate();
    assertThat(upgraded.stdout()).isEqualTo("counted 100, left out 0\n");
    assertThat(upgraded.stderr()).contains("as " + group + ".");
  }

  @Test
  void avroRecordsWaitForTheRegistryAndAreReadAsTheLatestSchema() throws IOException {
    String first =
        """
        {"type":"record","name":"Line","fields":[{"name":"item","type":"string"},
         {"name":"price","type":{"type":"bytes","logicalType":"decimal","precision":9,"scale":2}},
         {"name":"at","type":{"type":"long","logicalType":"timestamp-millis"}}]}
        """;
    String second =
        first
            .replace("\"item\"", "\"product\",\"aliases\":[\"item\"]")
            .replace("]}\n", ",{\"name\":\"qty\",\"type\":\"int\",\"default\":1}]}");
    // The key p1, the unscaled price 0x07cf, and a time of 1 January 2020 as a zigzag varint.
    String line = "\4p1" + "\4\7\317" + "\200\240\267\346\353\133";
    List<String> records =
        List.of("\0\0\0\0\1" + line, "\0\0\0\0\2\77", "\0\0\0\0\2" + line + "\6");
    createTopic("avro", 1);
    send("avro", 0, records.size(), records::get);

    try (SchemaRegistryStub registry =
        new SchemaRegistryStub("avro-value", List.of(first, second))) {
      TallyProcess reader =
          command(
              "avro",
              "avro",
              "--schema-registry",
              registry.url(),
              "--time",
              "at",
              "--amount",
              "revenue=qty*price",
              "--scale",
              "2");
      until(() -> registry.failures() > 1);
      registry.recover();
      awaitTotal("avro", "revenue", 4 * 1_999);
      reader.terminate();
      assertThat(reader.stdout()).isEqualTo("counted 2, left out 1\n");
      assertThat(reader.stderr()).contains("avro-0:1", "Avro schema 2");
    }
    assertThat(
            cluster()
                .api()
                .get("/v1/namespaces/avro/metrics/revenue/counts/p1?window=month&at=2020-01-15")
                .body()
                .path("count")
                .asText())
        .isEqualTo("79.96");
  }

  @Test
  void aChangeEventCountsOnceAndStopsAReaderWithoutTheOption() {
    List<String> changes =
        Stream.of(
                "{'op':'c','before':null,'after':{'product':'p1','qty':9}}",
                "{'op':'u','before':{'product':'p1','qty':9},'after':{'product':'p1','qty':4}}",
                "{'op':'c','before':null,'after':{'product':'p2','qty':30}}",
                "{'op':'d','before':{'product':'p2','qty':30},'after':null}")
            .map(change -> change.replace('\'', '"'))
            .toList();
    createTopic("changes", 1);
    send("changes", 0, changes.size(), changes::get);

    TallyProcess unaware = command("changes", "unaware", "--key", "after.product");
    for (String group : List.of("first", "again")) {
      TallyProcess reader =
          command(
              "changes", "changes", "--changes", "debezium", "--delta", "qty", "--group", group);
      awaitCommitted(group, "changes", changes.size());
      reader.terminate();
      assertThat(cluster().api().counts("changes", "clicks", List.of("p1", "p2")))
          .isEqualTo(Map.of("p1", 4L, "p2", 0L));
    }
    assertThat(unaware.awaitExit(TIMEOUT)).isEqualTo(1);
    assertThat(unaware.stderr()).contains("--changes debezium");
  }

  private void awaitCommitted(String group, String topic, long offset) {
    try (Admin admin = broker().admin()) {
      until(() ->
          admin
              .listConsumerGroupOffsets(group)
              .partitionsToOffsetAndMetadata()
              .get()
              .entrySet()
              .stream()
              .anyMatch(entry ->
                  entry.getKey().topic().equals(topic) && entry.getValue().offset() == offset));
    }
  }

  static List<String> decimalMarks() {
    return Tier.isSoak() ? List.of("", "point", "comma") : List.of("", "comma");
  }

  /** Without a decimal mark, a file has the evidence of its other rows, and a message has none. */
  @ParameterizedTest
  @MethodSource("decimalMarks")
  void ordersCountTheSameInEveryLocaleAndFormatOrAreRejected(String mark, @TempDir Path directory)
      throws IOException, SQLException {
    String name = "locales" + mark;
    List<LocalizedOrders> locales =
        LocalizedOrders.generate(new Random(Seed.get())).stream()
            .filter(orders -> mark.isEmpty() || mark.equals(orders.decimalMark()))
            .toList();
    List<String> mapping =
        new ArrayList<>(List.of("key=sku", "amount=units=qty", "amount=revenue=qty*price"));
    if (!mark.isEmpty()) {
      mapping.add("decimal_mark=" + mark);
    }
    cluster().api().post("/v1/namespaces", Orders.definition(name));
    cluster().awaitNamespace(name);
    List<String> messages =
        locales.stream().flatMap(orders -> orders.json("topic").stream()).toList();
    createTopic(name, 1);
    // The producer writes one byte per character.
    send(name, 0, messages.size(), i -> new String(messages.get(i).getBytes(UTF_8), ISO_8859_1));
    TallyProcess reader = command(name, name, options(mapping, "--group", name));
    awaitCommitted(name, name, messages.size());
    reader.terminate();

    String cause = "expected: an unambiguous number";
    assertThat(reader.stderr().contains(cause)).as(reader.stderr()).isEqualTo(mark.isEmpty());
    for (LocalizedOrders orders : locales) {
      List<LocalizedOrders.Order> rejected =
          mark.isEmpty() ? orders.ambiguous().orders() : List.of();
      assertOrders(name, "topic", orders, rejected);

      var posted =
          cluster()
              .api()
              .post(
                  "/v1/namespaces/" + name + "/events?partial=true&" + String.join("&", mapping),
                  String.join("\n", orders.json("rest")));
      assertThat(posted.body().findValuesAsText("message"))
          .hasSameSizeAs(rejected)
          .allMatch(message -> message.contains(cause));
      assertOrders(name, "rest", orders, rejected);

      for (String format : LocalizedOrders.FORMATS) {
        if (!rejected.isEmpty()) {
          Path undecidable = orders.ambiguous().write(directory, format, format);
          Tally.Outcome stopped =
              cluster()
                  .tally()
                  .run(
                      "replay",
                      "--key=sku",
                      "--amount=units=qty",
                      "--namespace",
                      name,
                      undecidable.toString());
          assertThat(stopped.exitCode()).as(stopped.stderr()).isEqualTo(2);
          assertThat(stopped.stderr()).contains(cause);
        }
        Path file = orders.write(directory, format, format);
        cluster()
            .tally()
            .run("replay", options(mapping, "--namespace", name, file.toString()))
            .assertSuccess();
        assertOrders(name, format, orders, List.of());
      }
    }
  }

  /** REST parameters as options of a command, followed by further arguments. */
  private static String[] options(List<String> parameters, String... further) {
    return Stream.concat(
            parameters.stream()
                .flatMap(each -> Stream.of(("--" + each.replace('_', '-')).split("=", 2))),
            Stream.of(further))
        .toArray(String[]::new);
  }

  private void assertOrders(
      String namespace,
      String prefix,
      LocalizedOrders orders,
      List<LocalizedOrders.Order> rejected) {
    for (String metric : List.of("units", "revenue")) {
      Map<String, Long> expected = orders.counts(prefix, metric, rejected);
      assertThat(cluster().api().counts(namespace, metric, List.copyOf(expected.keySet())))
          .as(metric)
          .isEqualTo(expected);
    }
  }

  @Test
  void aFileATopicAndRestCountTheSameOrdersAsSql(@TempDir Path directory)
      throws IOException, SQLException {
    Orders orders = new Orders(new Random(60), directory);
    createTopic("shop", 1);
    send("shop", 0, orders.lines().size(), orders.lines()::get);
    List<String> namespaces = List.of("shop-file", "shop-topic", "shop-rest");
    namespaces.forEach(name -> cluster().api().post("/v1/namespaces", Orders.definition(name)));
    namespaces.forEach(cluster()::awaitNamespace);

    TallyProcess reader = command("shop", "shop-topic", Orders.options("--group", "shop"));
    cluster()
        .tally()
        .run("replay", Orders.options("--namespace", "shop-file", orders.file().toString()))
        .assertSuccess();
    var posted =
        cluster()
            .api()
            .post(
                "/v1/namespaces/shop-rest/events?" + Orders.parameters(),
                String.join("\n", orders.lines()));
    assertThat(posted.status()).as("%s", posted).isEqualTo(200);
    awaitCommitted("shop", "shop", orders.lines().size());
    reader.terminate();

    List<String> expected = orders.sumsBySql();
    for (String namespace : namespaces) {
      assertThat(
              cluster()
                  .tally()
                  .run(
                      "top",
                      "--namespace",
                      namespace,
                      "--metric",
                      "lines",
                      "--include",
                      "units,revenue",
                      "--by",
                      "country,key",
                      "--output",
                      "csv")
                  .lines()
                  .stream()
                  .skip(1)
                  .map(row -> row.replaceFirst(",\\d+,p", ",p")))
          .as(namespace)
          .containsExactlyInAnyOrderElementsOf(expected);
    }
  }
}
