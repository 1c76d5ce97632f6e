package org.tallyring.systemtests.driver;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.channels.FileChannel;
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

/** A broker with one topic, which can be killed and started again on the same data. */
public final class KafkaBroker {

  /** The topic. */
  public static final String TOPIC = "clicks";

  private static final int PARTITIONS = 4;
  private static final Duration START = Duration.ofSeconds(60);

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
            "auto.create.topics.enable=false",
            // Half of the heap otherwise, in one piece.
            "log.cleaner.dedupe.buffer.size=4194304"));
    process = launch();
  }

  /** Starts one with an empty topic. */
  public static KafkaBroker start(Processes processes) throws IOException {
    KafkaBroker broker = new KafkaBroker(processes);
    await("the topic to be made")
        .atMost(START)
        .ignoreExceptions()
        .until(
            () -> {
              broker.makeTopic();
              return true;
            });
    return broker;
  }

  private TallyProcess launch() {
    return processes.startMain(
        "broker", BrokerProgram.class, List.of(settings.toString(), clusterId));
  }

  private void makeTopic() throws ExecutionException, InterruptedException {
    try (Admin admin = admin()) {
      admin.createTopics(List.of(new NewTopic(TOPIC, PARTITIONS, (short) 1))).all().get();
    }
  }

  /** Where it listens. */
  public String address() {
    return address;
  }

  /** A client that manages topics. */
  public Admin admin() {
    return Admin.create(Map.of("bootstrap.servers", address, "metadata.recovery.strategy", "none"));
  }

  /** Loses the second half of a topic's first partition, as a broker's machine does in a crash. */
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

  /** Kills it, and starts it again. */
  public void restart() {
    process.kill9();
    process = launch();
  }

  /** Writes to the topic; what is sent while the broker is away is written when it is back. */
  public KafkaProducer<String, String> producer() {
    return producer(Map.of());
  }

  /** The same with settings of Kafka's producer. */
  public KafkaProducer<String, String> producer(Map<String, String> settings) {
    Properties properties = new Properties();
    properties.putAll(settings);
    properties.put("bootstrap.servers", address);
    return new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer());
  }

  /** How often each key is in the topic. */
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
