package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.systemtests.driver.Figures;
import org.tallyring.systemtests.driver.KafkaBroker;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.systemtests.process.Ports;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/**
 * Measures the throughput of {@code tally kafka} on a prefilled topic, with the broker and the
 * cluster on the same machine. Run by {@code -Psoak -Dit.test=TopicRateIT}; {@code
 * -Dsources.records=N} sets the number of records.
 */
@Tag(Tier.SOAK)
final class TopicRateIT {

  private static final int RECORDS = Integer.getInteger("sources.records", 10_000_000);
  private static final int KEYS = 10_000;
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  /** The fraction of records excluded from the measurement while the JVMs warm up. */
  private static final double WARM_UP = 0.5;

  @RegisterExtension static final Processes processes = new Processes();

  @Test
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  void measuresThroughputOnAPrefilledTopic() throws IOException {
    KafkaBroker broker = KafkaBroker.start(processes);
    fill(broker);
    Map<String, Long> truth = broker.keys();
    int port = Ports.base(0, 1, 2, 3, 20);
    tally("standalone", "--port " + port + " --data data");
    try (ClusterApi cluster = new ClusterApi("127.0.0.1:" + port)) {
      waitFor(cluster, 0);
      tally(
          "kafka",
          String.format(
              "--server 127.0.0.1:%d --bootstrap %s --topic %s --namespace topic --create --key product",
              port, broker.address(), KafkaBroker.TOPIC));
      long warm = waitFor(cluster, (long) (RECORDS * WARM_UP));
      long startNanos = System.nanoTime();
      long all = waitFor(cluster, RECORDS);
      double seconds = (System.nanoTime() - startNanos) / 1e9;
      Figures.print(
          "topic: %d records, %.0f records/s after the first %d",
          all, (all - warm) / seconds, warm);
      assertThat(cluster.counts("topic", "clicks", List.copyOf(truth.keySet()))).isEqualTo(truth);
    }
  }

  /** Starts a command through the launcher script, so that it gets the production JVM options. */
  private static void tally(String command, String options) throws IOException {
    Path script = processes.directory().resolve(command + ".sh");
    Files.writeString(
        script,
        "exec " + BuildPaths.root().resolve("deploy/bin/tally") + " " + command + " " + options);
    processes.startScript(script, processes.directory(), Map.of());
  }

  private static long waitFor(ClusterApi cluster, long records) {
    return await("records to be counted")
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(100))
        .ignoreExceptions()
        .until(cluster::increments, counted -> counted >= records);
  }

  private static void fill(KafkaBroker broker) {
    Random random = new Random(1);
    try (KafkaProducer<String, String> producer =
        broker.producer(Map.of("linger.ms", "50", "batch.size", "262144"))) {
      for (int i = 0; i < RECORDS; i++) {
        String key = "product-" + random.nextInt(KEYS);
        producer.send(
            new ProducerRecord<>(
                KafkaBroker.TOPIC,
                key,
                "{\"product\":\"" + key + "\",\"user\":" + i + ",\"page\":\"/shop\"}"));
      }
    }
  }
}
