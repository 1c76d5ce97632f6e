package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.debezium.engine.ChangeEvent;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.ClusterApi.RestResponse;
import org.tallyring.systemtests.driver.DebeziumConnector;
import org.tallyring.systemtests.driver.KafkaBroker;
import org.tallyring.systemtests.driver.PostgresServer;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;

/** Counts the events of a real Debezium connector, and compares with PostgreSQL's sums. */
@Tag(Tier.INTEGRATIONS)
final class DebeziumIT {

  private static final List<String> MAPPING =
      List.of(
          "changes=debezium",
          "key=sku",
          "time=sold",
          "amount=lines",
          "amount=units=qty",
          "amount=revenue=qty*price",
          "where=status=paid");
  private static final List<String> METRICS = List.of("lines", "units", "revenue");
  private static final List<String> DAYS = List.of("2020-03-01", "2020-03-02", "2020-03-03");
  private static final String SNAPSHOT_END = "\"snapshot\":\"last\"";

  @RegisterExtension static final Processes processes = new Processes();

  private static final Random random = new Random(Seed.get());
  private static final List<ChangeEvent<String, String>> changes = new ArrayList<>();
  private static final List<ChangeEvent<String, String>> secondSnapshot = new ArrayList<>();
  private static final Map<String, String> sums = new TreeMap<>();

  @SuppressWarnings("NullAway.Init")
  @AutoClose
  private static Standalone cluster;

  @BeforeAll
  static void captureChanges() throws IOException, SQLException {
    PostgresServer postgres = PostgresServer.begin(processes);
    try {
      cluster = Standalone.shared(processes);
      postgres.awaitReady();
      try (Connection connection = postgres.connect();
          Statement sql = connection.createStatement()) {
        capture(postgres, sql);
        sum(sql);
      }
    } finally {
      postgres.stop();
    }
  }

  private static void capture(PostgresServer postgres, Statement sql)
      throws IOException, SQLException {
    sql.execute(
        """
        CREATE TABLE lines (id serial PRIMARY KEY, sku text NOT NULL, qty int, price numeric(9,2), sold date NOT NULL, status text);
        ALTER TABLE lines REPLICA IDENTITY FULL;
        CREATE TABLE keyless AS VALUES ('a', 2), ('a', 2), ('a', 2);
        CREATE TABLE zeros (id int PRIMARY KEY, sku int NOT NULL, qty int NOT NULL);
        CREATE TABLE nulls (id int PRIMARY KEY, sku int, qty int);
        CREATE TABLE defaults (id int PRIMARY KEY, sku int NOT NULL, qty int NOT NULL DEFAULT 1,
          price numeric(9,2) NOT NULL, at timestamptz NOT NULL DEFAULT now(), paid boolean NOT NULL,
          token uuid NOT NULL, extra jsonb NOT NULL, weight numeric NOT NULL, tags text[] NOT NULL, sold date NOT NULL);
        CREATE TABLE composite (cart int, sku int, qty int NOT NULL, PRIMARY KEY (cart, sku));
        INSERT INTO zeros VALUES (1, 7, 5);
        INSERT INTO nulls VALUES (1, 7, 5);
        INSERT INTO defaults VALUES (1, 7, 5, 2.5, now(), true, md5('a')::uuid, '[1]', 1.5, '{a}', '2020-03-01');
        INSERT INTO composite VALUES (1, 7, 5)\
        """);
    Path offsets = processes.directory().resolve("offsets");
    change(sql, "round0");
    changes.addAll(DebeziumConnector.runUntil(postgres, offsets, SNAPSHOT_END));
    sql.execute(
        "DELETE FROM zeros; DELETE FROM nulls; DELETE FROM defaults; DELETE FROM composite");
    change(sql, "round1");
    changes.addAll(DebeziumConnector.runUntil(postgres, offsets, "round1"));

    Path beforeCrash = Files.copy(offsets, offsets.resolveSibling("older-offsets"));
    change(sql, "round2");
    changes.addAll(DebeziumConnector.runUntil(postgres, offsets, "round2"));
    change(sql, "round3");
    changes.addAll(DebeziumConnector.runUntil(postgres, beforeCrash, "round3"));
    assertThat(changes)
        .as("redelivered")
        .filteredOn(event -> event.value().contains("round2"))
        .hasSize(2);

    secondSnapshot.addAll(
        DebeziumConnector.runUntil(postgres, offsets.resolveSibling("lost-offsets"), SNAPSHOT_END));
  }

  /** Changes rows at random, and ends with a row that has the marker as its key. */
  private static void change(Statement sql, String marker) throws SQLException {
    // The rows of one COPY share an LSN.
    sql.execute(
        "COPY lines (sku, qty, price, sold, status) FROM PROGRAM '"
            + "echo p0,2,1.50,2020-03-01,paid;".repeat(10)
            + "' CSV");
    for (int i = 0; i < 60; i++) {
      String some = " WHERE sku LIKE 'p%' AND id % 17 = " + random.nextInt(17);
      sql.execute(
          switch (random.nextInt(10)) {
            case 0 -> "DELETE FROM lines" + some;
            case 1 -> "UPDATE lines SET id = DEFAULT" + some;
            // One transaction that makes the same change twice.
            case 2 -> ("UPDATE lines SET qty = 5 - qty" + some + ";").repeat(3);
            case 3, 4 ->
                "UPDATE lines SET (sku, qty, price, sold, status) = (" + row() + ")" + some;
            default -> "INSERT INTO lines VALUES (DEFAULT, " + row() + ")";
          });
    }
    sql.execute("INSERT INTO lines VALUES (DEFAULT, '" + marker + "', 1, 1, '2020-03-01', 'paid')");
  }

  private static String row() {
    return "'p%s', %s, %s, '%s', %s"
        .formatted(
            random.nextInt(4),
            any(List.of("NULL", "0", "1", "3", "-2")),
            any(List.of("NULL", "0", "19.99", "1250", "0.05")),
            any(DAYS),
            any(List.of("NULL", "'open'", "'paid'", "'paid'", "'paid'")));
  }

  private static String any(List<String> values) {
    return values.get(random.nextInt(values.size()));
  }

  private static void sum(Statement sql) throws SQLException {
    try (ResultSet rows =
        sql.executeQuery(
            "SELECT sold || ' ' || sku, count(*) AS lines, sum(qty) AS units, sum(qty * price) AS revenue FROM lines WHERE status = 'paid' GROUP BY sold, sku")) {
      while (rows.next()) {
        for (String metric : METRICS) {
          if (rows.getDouble(metric) != 0) {
            sums.put(metric + " " + rows.getString(1), rows.getString(metric));
          }
        }
      }
    }
  }

  @Test
  void filesCountAsSqlAndRejectASecondSnapshot() throws IOException {
    Path first = Files.write(processes.directory().resolve("1.jsonl"), values(changes, "lines"));
    Path second =
        Files.write(processes.directory().resolve("2.jsonl"), values(secondSnapshot, "lines"));

    Tally.Outcome replay =
        cluster
            .tally()
            .run("replay", options(create("cdc-files"), first.toString(), second.toString()));

    assertThat(replay.exitCode()).as(replay.stderr()).isEqualTo(3);
    assertThat(replay.lastLine()).contains("rejected " + values(secondSnapshot, "lines").size());
    assertThat(replay.stderr()).contains("2.jsonl:1: rejected", "second snapshot");
    awaitSums("cdc-files");
  }

  @Test
  void restCountsAsSqlWithOneRequestPerEventAndRejectsASecondSnapshot() {
    String namespace = create("cdc-rest");
    String mapping = String.join("&", MAPPING);

    for (String event : values(changes, "lines")) {
      RestResponse response = post(namespace, mapping, event);
      assertThat(response.status()).as("%s", response).isEqualTo(200);
    }
    for (String event : values(secondSnapshot, "lines")) {
      assertThat(post(namespace, mapping, event).body().path("message").asText())
          .contains("a second snapshot");
    }

    awaitSums(namespace);
  }

  @Test
  void aTopicCountsAsSqlAndARestartedReaderRejectsASecondSnapshot() throws IOException {
    KafkaBroker broker = KafkaBroker.start(processes);
    String[] options =
        options(create("cdc-topic"), "--bootstrap", broker.address(), "--topic", KafkaBroker.TOPIC);
    send(broker, changes);
    TallyProcess reader = cluster.tally().begin("kafka", options);
    awaitSums("cdc-topic");
    reader.terminate();
    assertThat(reader.stderr()).doesNotContain("rejected");

    send(broker, secondSnapshot);
    TallyProcess restarted = cluster.tally().begin("kafka", options);
    await().untilAsserted(() -> assertThat(restarted.stderr()).contains("second snapshot"));
    restarted.terminate();

    awaitSums("cdc-topic");
  }

  @Test
  void aDeleteUnderTheDefaultIdentityIsRejected() {
    String namespace = create("cdc-identity");
    for (String table : List.of("zeros", "nulls", "defaults", "composite")) {
      String delete = values(changes, table).get(1);

      RestResponse response = post(namespace, "changes=debezium&key=sku&amount=units=qty", delete);

      assertThat(response.body().path("message").asText())
          .as(delete)
          .contains("REPLICA IDENTITY FULL");
    }
  }

  @Test
  void equalRowsOfASnapshotEachCountOnce() {
    String snapshot = String.join("\n", values(changes, "keyless")) + "\n";

    post(
        create("cdc-keyless"),
        "changes=debezium&key=column1&amount=units=column2",
        snapshot.repeat(2));

    assertThat(cluster.api().counts("cdc-keyless", "units", List.of("a")))
        .isEqualTo(Map.of("a", 6L));
  }

  private static Stream<ChangeEvent<String, String>> of(
      List<ChangeEvent<String, String>> events, String table) {
    return events.stream().filter(event -> event.destination().equals("shop.public." + table));
  }

  private static List<String> values(List<ChangeEvent<String, String>> events, String table) {
    return of(events, table).map(ChangeEvent::value).toList();
  }

  private static void send(KafkaBroker broker, List<ChangeEvent<String, String>> events) {
    try (KafkaProducer<String, String> producer = broker.producer()) {
      for (ChangeEvent<String, String> event : of(events, "lines").toList()) {
        var _ = producer.send(new ProducerRecord<>(KafkaBroker.TOPIC, event.key(), event.value()));
      }
    }
  }

  private static RestResponse post(String namespace, String mapping, String body) {
    return cluster.api().post("/v1/namespaces/" + namespace + "/events?" + mapping, body);
  }

  private static String create(String namespace) {
    cluster
        .api()
        .post(
            "/v1/namespaces",
            """
            {"name":"%s","metrics":["lines","units",{"name":"revenue","scale":2}]}\
            """
                .formatted(namespace));
    cluster.awaitNamespace(namespace);
    return namespace;
  }

  private static String[] options(String namespace, String... further) {
    List<String> options = new ArrayList<>(List.of("--namespace", namespace));
    MAPPING.forEach(option -> options.add("--" + option));
    options.addAll(List.of(further));
    return options.toArray(String[]::new);
  }

  private static void awaitSums(String namespace) {
    await().untilAsserted(() -> assertThat(counts(namespace)).isEqualTo(sums));
  }

  private static Map<String, String> counts(String namespace) {
    Map<String, String> counts = new TreeMap<>();
    for (String metric : METRICS) {
      for (String day : DAYS) {
        String ranking = "/v1/namespaces/%s/metrics/%s/ranking?window=day&at=%s&numbers=text";
        for (var item :
            cluster.api().get(ranking.formatted(namespace, metric, day)).body().path("items")) {
          counts.put(
              metric + " " + day + " " + item.path("id").asText(), item.path("count").asText());
        }
      }
    }
    return counts;
  }
}
