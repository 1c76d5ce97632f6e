package org.tallyring.systemtests.driver;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.tallyring.systemtests.process.Ports;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;

/** A Kafka broker process that can be killed and restarted on the same data. */
public final class KafkaBroker {

  /** The topic that {@link #start} creates. */
  public static final String TOPIC = "clicks";

  private static final int PARTITIONS = 4;

  private final Processes processes;
  private final String address;
  private final Path settings;
  private final String clusterId = Uuid.randomUuid().toString();
  private TallyProcess process;

  private KafkaBroker(Processes processes) throws IOException {
    this.processes = processes;
    int port = Ports.base(0, 1);
    address = "127.0.0.1:" + port;
    settings = processes.directory().resolve("broker.properties");
    Files.write(
        settings,
        List.of(
            "process.roles=broker,controller",
            "node.id=1",
            "controller.quorum.voters=1@127.0.0.1:" + (port + 1),
            "listeners=PLAINTEXT://" + address + ",CONTROLLER://127.0.0.1:" + (port + 1),
            "controller.listener.names=CONTROLLER",
            "log.dirs=" + processes.directory().resolve("broker"),
            "offsets.topic.num.partitions=1",
            "offsets.topic.replication.factor=1",
            "transaction.state.log.num.partitions=1",
            "transaction.state.log.replication.factor=1",
            "transaction.state.log.min.isr=1",
            "group.initial.rebalance.delay.ms=0",
            "group.min.session.timeout.ms=1000",
            // A killed broker can register again only after its session has expired: 9 s by
            // default.
            "broker.session.timeout.ms=3000",
            "broker.heartbeat.interval.ms=500",
            "auto.create.topics.enable=false",
            // The default would allocate half of the heap as one block.
            "log.cleaner.dedupe.buffer.size=4194304"));
    process = launch();
  }

  /** Starts a broker and creates {@link #TOPIC}. */
  public static KafkaBroker start(Processes processes) throws IOException {
    KafkaBroker broker = new KafkaBroker(processes);
    await("the topic to be created")
        .ignoreExceptions()
        .until(() -> {
          broker.createTopic();
          return true;
        });
    return broker;
  }

  private TallyProcess launch() {
    return processes.startMain(
        "broker", BrokerProgram.class, List.of(settings.toString(), clusterId));
  }

  private void createTopic() throws ExecutionException, InterruptedException {
    try (Admin admin = admin()) {
      admin.createTopics(List.of(new NewTopic(TOPIC, PARTITIONS, (short) 1))).all().get();
    }
  }

  public String address() {
    return address;
  }

  public Admin admin() {
    return Admin.create(Map.of("bootstrap.servers", address, "metadata.recovery.strategy", "none"));
  }

  /**
   * Kills the broker, drops the second half of the topic's partition 0 as a machine crash might,
   * and restarts the broker.
   */
  public void truncate(String topic) throws IOException {
    process.kill9();
    Path segment =
        processes
            .directory()
            .resolve("broker")
            .resolve(topic + "-0")
            .resolve("00000000000000000000.log");
    try (FileChannel log = FileChannel.open(segment, StandardOpenOption.WRITE)) {
      log.truncate(log.size() / 2);
    }
    process = launch();
  }

  /** Kills and restarts the broker. */
  public void restart() {
    process.kill9();
    process = launch();
  }

  /** Creates a producer. Records sent while the broker is down are delivered after its restart. */
  public KafkaProducer<String, String> producer() {
    return producer(Map.of());
  }

  /** Creates a producer with additional Kafka settings. */
  public KafkaProducer<String, String> producer(Map<String, String> settings) {
    Properties properties = new Properties();
    properties.putAll(settings);
    properties.put("bootstrap.servers", address);
    // One character per byte, so that a test can send binary values.
    return new KafkaProducer<>(
        properties,
        new StringSerializer(),
        (topic, value) -> value.getBytes(StandardCharsets.ISO_8859_1));
  }

  /** Reads {@link #TOPIC} and counts the records per key. */
  public Map<String, Long> keys() {
    Map<String, Object> properties = Map.of("bootstrap.servers", address);
    Map<String, Long> keys = new HashMap<>();
    try (KafkaConsumer<String, String> consumer =
        new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer())) {
      List<TopicPartition> partitions =
          consumer.partitionsFor(TOPIC).stream()
              .map(partition -> new TopicPartition(TOPIC, partition.partition()))
              .toList();
      consumer.assign(partitions);
      consumer.seekToBeginning(partitions);
      Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
      while (partitions.stream()
          .anyMatch(each -> consumer.position(each) < ends.getOrDefault(each, 0L))) {
        for (ConsumerRecord<String, String> found : consumer.poll(Duration.ofSeconds(1))) {
          keys.merge(found.key(), 1L, Long::sum);
        }
      }
    }
    return keys;
  }
}
