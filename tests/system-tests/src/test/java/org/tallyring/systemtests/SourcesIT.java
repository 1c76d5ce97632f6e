package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.Figures;
import org.tallyring.systemtests.driver.KafkaBroker;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;

/**
 * Checks that each record of a source counts once while readers, the cluster and the Kafka broker
 * are killed. {@code -Dsources.faults=N} sets the number of faults.
 */
@Tag(Tier.INTEGRATIONS)
final class SourcesIT extends TopicCases {

  private static final int FAULTS = Integer.getInteger("sources.faults", 6);
  private static final int RECORDS_PER_FAULT = 2_000;
  private static final int KEYS = 20;
  private static final int MAX_READERS = 3;
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  @RegisterExtension static final Processes processes = new Processes();

  @SuppressWarnings("NullAway.Init")
  @AutoClose
  private static Standalone cluster;

  @SuppressWarnings("NullAway.Init")
  private static KafkaBroker broker;

  @BeforeAll
  static void startCluster() throws IOException {
    cluster = Standalone.start(processes);
    broker = KafkaBroker.start(processes);
  }

  @Override
  Standalone cluster() {
    return cluster;
  }

  @Override
  KafkaBroker broker() {
    return broker;
  }

  @Override
  Path dataDirectory() {
    return processes.directory().resolve("data");
  }

  private enum Fault {
    READER_KILLED,
    BROKER_KILLED,
    CLUSTER_KILLED,
    READ_FROM_THE_BEGINNING,
    SECOND_READER,
    SNAPSHOT_RESTORED
  }

  /** The topic's reader processes. At the limit, adding one kills the oldest. */
  private static final class Readers {

    private final Deque<TallyProcess> running = new ArrayDeque<>();
    private final KafkaBroker broker;

    Readers(KafkaBroker broker) {
      this.broker = broker;
    }

    void add(String group) {
      if (running.size() == MAX_READERS) {
        running.remove().kill9();
      }
      running.add(
          cluster
              .tally()
              .begin(
                  "kafka",
                  "--bootstrap",
                  broker.address(),
                  "--topic",
                  KafkaBroker.TOPIC,
                  "--group",
                  group,
                  // The group waits this long for a killed reader: 10 s by default.
                  "--property=session.timeout.ms=3000",
                  "--property=heartbeat.interval.ms=500",
                  "--namespace",
                  "topic",
                  "--create",
                  "--key",
                  "product"));
    }

    void killLast() {
      running.removeLast().kill9();
    }
  }

  /**
   * Retries until it succeeds: the cluster may be restarting, or the namespace may not exist yet.
   */
  private static void snapshot(String... arguments) {
    await("snapshot " + arguments[0])
        .atMost(TIMEOUT)
        .until(() -> cluster.tally().run("snapshot", arguments).exitCode() == 0);
  }

  @Test
  void everyRecordOfATopicCountsOnce() throws IOException {
    long seed = Seed.get();
    Random random = new Random(seed);
    Figures.print("sources: %d faults, seed %d", FAULTS, seed);
    String group = "first";
    Readers readers = new Readers(broker);
    readers.add(group);
    try (KafkaProducer<String, String> producer = broker.producer()) {
      for (int fault = 0; fault <= FAULTS; fault++) {
        for (int i = 0; i < RECORDS_PER_FAULT; i++) {
          String key = "product-" + random.nextInt(KEYS);
          String value = "{\"product\":\"" + key + "\"}";
          producer.send(new ProducerRecord<>(KafkaBroker.TOPIC, key, value));
        }
        if (fault == FAULTS) {
          break;
        }
        if (fault == 0) {
          snapshot("create", "yesterday", "--namespace", "topic");
        }
        // Injects each fault once, then picks at random.
        Fault[] faults = Fault.values();
        switch (faults[fault < faults.length ? fault : random.nextInt(faults.length)]) {
          case READER_KILLED -> {
            readers.killLast();
            readers.add(group);
          }
          case BROKER_KILLED -> broker.restart();
          case CLUSTER_KILLED -> {
            cluster.process().kill9();
            cluster.restart();
          }
          case READ_FROM_THE_BEGINNING -> {
            group = "group-" + fault;
            readers.add(group);
          }
          case SECOND_READER -> readers.add(group);
          case SNAPSHOT_RESTORED ->
              snapshot("restore", "yesterday", "--replace", "--namespace", "topic");
        }
      }
      producer.flush();
    }
    assertCounts("topic", "clicks", broker.keys());
    readers.running.forEach(TallyProcess::kill9);
  }

  @Test
  void everyLineOfALogCountsOnceWhileItGrowsAndIsRotated() throws IOException {
    Path log = processes.directory().resolve("access.log");
    Map<String, Long> written = new HashMap<>();
    write(log, written, 0);
    TallyProcess reader = follow(log, "log");
    assertCounts("log", "get", Map.copyOf(written));
    snapshot("create", "first-lines", "--namespace", "log");
    for (int rotation = 1; rotation <= 3; rotation++) {
      write(log, written, rotation);
      if (rotation == 2) {
        reader.kill9();
      }
      for (int old = rotation; old > 0; old--) {
        Path from = old == 1 ? log : processes.directory().resolve("access.log." + (old - 1));
        Path to = processes.directory().resolve("access.log." + old);
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
      }
      write(log, written, 10 * rotation);
      if (rotation == 2) {
        reader = follow(log, "log");
      }
      Map<String, Long> soFar = Map.copyOf(written);
      assertCounts("log", "get", soFar);
    }
    snapshot("restore", "first-lines", "--replace", "--namespace", "log");
    write(log, written, 4);
    assertCounts("log", "get", Map.copyOf(written));
    assertThat(reader.terminate()).isZero();
  }

  @Test
  void theLastLinesBeforeACopytruncateAreReadFromTheCopy() throws IOException {
    Path log = processes.directory().resolve("copied.log");
    Map<String, Long> written = new HashMap<>();
    write(log, written, 0);
    TallyProcess reader = follow(log, "copied");
    assertCounts("copied", "get", Map.copyOf(written));

    reader.pause();
    for (int rotation = 1; rotation <= 2; rotation++) {
      write(log, written, rotation);
      Files.copy(log, log.resolveSibling("copied.log-" + rotation));
      Files.writeString(log, "");
    }
    write(log, written, 3);
    write(log, written, 4);
    reader.resume();

    assertCounts("copied", "get", Map.copyOf(written));
    assertThat(reader.terminate()).isZero();
  }

  @Test
  void warnsWhenASourceIsReadFromAPipe() throws IOException {
    TallyProcess replay =
        cluster.tally().begin("replay", "--source", "web", "--preview", "--format", "items", "-");
    replay.stdin().close();

    assertThat(cluster.tally().outcome(replay, TIMEOUT).stderr())
        .contains("Give the files one by one");
  }

  private static TallyProcess follow(Path log, String namespace) {
    return cluster
        .tally()
        .begin(
            "replay",
            "--namespace",
            namespace,
            "--create",
            "--source",
            "web",
            "--follow",
            log.toString());
  }

  private static void write(Path log, Map<String, Long> written, int seed) throws IOException {
    StringBuilder lines = new StringBuilder();
    Random random = new Random(seed);
    for (int i = 0; i < 300; i++) {
      String target = "/page-" + random.nextInt(KEYS);
      written.merge(target, 1L, Long::sum);
      lines
          .append("127.0.0.1 - - [21/Nov/2026:07:00:00 +0000] \"GET ")
          .append(target)
          .append(" HTTP/1.1\" 200 ")
          .append(1_000 * seed + i)
          .append('\n');
    }
    Files.writeString(log, lines, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
  }

  /** Waits until the total is reached, then compares, which detects both losses and duplicates. */
  private static void assertCounts(String namespace, String metric, Map<String, Long> truth) {
    List<String> keys = List.copyOf(truth.keySet());
    await("the expected total")
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(200))
        .ignoreExceptions()
        .until(() ->
            cluster.api().counts(namespace, metric, keys).values().stream()
                    .mapToLong(Long::longValue)
                    .sum()
                >= truth.values().stream().mapToLong(Long::longValue).sum());
    assertThat(cluster.api().counts(namespace, metric, keys)).isEqualTo(truth);
  }
}
