package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.AlertReceiver;
import org.tallyring.systemtests.driver.KafkaBroker;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Tier;

/**
 * Restores backups into a second cluster, which reads the same topics and has the same webhooks.
 * Each case has its own topic and namespace.
 */
@Tag(Tier.INTEGRATIONS)
final class StagingIT {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final List<String> KEYS = IntStream.range(0, 20).mapToObj(i -> "p" + i).toList();

  @RegisterExtension static final Processes processes = new Processes();

  @SuppressWarnings("NullAway.Init")
  @AutoClose
  private static Standalone production;

  @SuppressWarnings("NullAway.Init")
  @AutoClose
  private static Standalone copy;

  @SuppressWarnings("NullAway.Init")
  private static KafkaBroker broker;

  private final List<TallyProcess> readers = new ArrayList<>();

  @BeforeAll
  static void start() throws IOException {
    production = Standalone.start(processes);
    copy = Standalone.shared(processes);
    broker = KafkaBroker.start(processes);
  }

  @AfterEach
  void stopReaders() {
    readers.stream().filter(TallyProcess::isAlive).forEach(TallyProcess::kill9);
  }

  /** Creates a topic with records of many keys, which a reader from its end must never count. */
  private static void createTopic(String name) throws Exception {
    try (Admin admin = broker.admin()) {
      admin.createTopics(List.of(new NewTopic(name, 2, (short) 1))).all().get();
    }
    KEYS.forEach(key -> send(name, key, 2));
  }

  private static void send(String topic, String key, int records) {
    try (KafkaProducer<String, String> producer = broker.producer()) {
      for (int i = 0; i < records; i++) {
        var _ =
            producer.send(new ProducerRecord<>(topic, i % 2, null, "{\"sku\":\"" + key + "\"}"));
      }
    }
  }

  private TallyProcess begin(Standalone cluster, String topic, String options) {
    String arguments =
        "--bootstrap %s --topic %s --key sku --create %s"
            .formatted(broker.address(), topic, options);
    TallyProcess reader = cluster.tally().begin("kafka", arguments.split(" "));
    readers.add(reader);
    return reader;
  }

  private TallyProcess read(Standalone cluster, String name, String options) {
    TallyProcess reader = begin(cluster, name, "--namespace " + name + " " + options);
    await().atMost(TIMEOUT).until(() -> reader.stderr().contains("press Ctrl-C to stop"));
    return reader;
  }

  private static void awaitTotal(Standalone cluster, String namespace, long expected) {
    await()
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .untilAsserted(() ->
            assertThat(
                    cluster.api().counts(namespace, "clicks", KEYS).values().stream()
                        .mapToLong(Long::longValue)
                        .sum())
                .isEqualTo(expected));
  }

  private static String backUp(String name, String... options) {
    String location = processes.directory().resolve(name).toString();
    production.awaitLatestDefinition(name);
    production.tally().succeed("backup --to " + location, options);
    return location;
  }

  @Test
  void bothClustersCountEveryRecordSinceTheOriginalStart() throws Exception {
    createTopic("staged");
    read(production, "staged", "--from end");
    send("staged", "p0", 100);
    awaitTotal(production, "staged", 100);
    copy.tally().succeed("restore --namespace staged " + backUp("staged", "--incremental"));

    read(copy, "staged", "");
    send("staged", "p0", 400);

    awaitTotal(production, "staged", 500);
    awaitTotal(copy, "staged", 500);
  }

  @Test
  void aCopyFindsTheStartOfAReaderThatWasKilledAfterItsFirstRecords() throws Exception {
    createTopic("young");
    TallyProcess killed = read(production, "young", "--from end");
    send("young", "p0", 100);
    awaitTotal(production, "young", 100);
    killed.kill9();
    copy.tally().succeed("restore --namespace young " + backUp("young", "--incremental"));

    read(copy, "young", "");
    send("young", "p0", 400);

    awaitTotal(copy, "young", 500);
  }

  @Test
  void aReaderThatStartedBeforeTheRecoverySkipsNothing() throws Exception {
    createTopic("recovered");
    TallyProcess lost = read(production, "recovered", "--from end");
    send("recovered", "p0", 100);
    awaitTotal(production, "recovered", 100);
    String backup = backUp("recovered", "--incremental");
    send("recovered", "p0", 100);
    awaitTotal(production, "recovered", 200);
    lost.terminate();
    send("recovered", "p0", 100);

    read(copy, "recovered", "--from end");
    send("recovered", "p0", 2);
    awaitTotal(copy, "recovered", 2);
    copy.tally().succeed("restore --namespace recovered --replace " + backup);

    awaitTotal(copy, "recovered", 302);
  }

  @Test
  void aReaderWhoseGroupHasExpiredDoesNotStartAtTheEnd() throws Exception {
    createTopic("expired");
    TallyProcess first = read(production, "expired", "--from beginning");
    awaitTotal(production, "expired", 40);
    first.terminate();
    try (Admin admin = broker.admin()) {
      List<String> groups =
          admin.listGroups().all().get().stream()
              .map(GroupListing::groupId)
              .filter(group -> group.startsWith("tallyring.expired."))
              .toList();
      admin.deleteConsumerGroups(groups).all().get();
    }
    send("expired", "p0", 100);

    TallyProcess skipping = begin(production, "expired", "--namespace expired --from end");

    assertThat(skipping.awaitExit(TIMEOUT)).isEqualTo(1);
    assertThat(skipping.stderr()).contains("could skip records");
    read(production, "expired", "--from beginning");
    awaitTotal(production, "expired", 140);
  }

  @Test
  void aGroupIsSharedOnlyByReadersWithOneDestination() throws Exception {
    createTopic("split");
    createTopic("apart");
    TallyProcess first = read(production, "split", "--group same");
    awaitTotal(production, "split", 40);

    // One at a time, because a reader names whichever other member of the group it finds first.
    assertTurnedAway(begin(copy, "split", "--group same --namespace split"));
    assertTurnedAway(begin(production, "split", "--group same --namespace split --metric views"));
    TallyProcess second = read(production, "split", "--group same");
    read(production, "apart", "--group same");
    send("split", "p0", 400);

    awaitTotal(production, "split", 440);
    awaitTotal(production, "apart", 40);
    assertThat(List.of(first, second)).allMatch(TallyProcess::isAlive);
  }

  private static void assertTurnedAway(TallyProcess reader) {
    assertThat(reader.awaitExit(TIMEOUT)).isEqualTo(1);
    assertThat(reader.stderr()).contains("counts into split.clicks.", "Use another group");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void restoredWebhooksAreListedOrOmittedAndNameTheirCluster(boolean incremental) {
    String name = "paged-" + incremental;
    String namespace = " --namespace " + name;
    try (AlertReceiver receiver = new AlertReceiver()) {
      production.tally().succeed("namespace create " + name);
      production.tally().succeed("threshold set busy --window all --limit 100" + namespace);
      production.tally().succeed("webhook set pager --url " + receiver.url() + namespace);
      String restore =
          "restore --replace --output tsv "
              + (incremental ? backUp(name, "--incremental") : backUp(name))
              + namespace;

      assertThat(copy.tally().succeed(restore + " --with-webhooks").stderr())
          .contains("webhook pager of " + name, "127.0.0.1")
          .doesNotContain("/alerts");
      copy.tally().succeed("webhook test pager" + namespace);
      copy.tally().succeed("record load-test --delta 500" + namespace);
      await().atMost(TIMEOUT).until(() -> receiver.keys().containsValue("load-test"));
      assertThat(receiver.clusters())
          .containsExactly(
              "standalone " + copy.api().get("/v1/cluster").body().path("cluster_id").asText());

      assertThat(copy.tally().succeed(restore + " --without-webhooks").lines())
          .containsExactly(name + "\t0\t0");
      copy.awaitLatestDefinition(name);
      assertThat(copy.tally().succeed("webhook list --output tsv" + namespace).stdout()).isEmpty();
      assertThat(copy.tally().succeed("threshold list" + namespace).stdout()).contains("busy");
    }
  }
}
