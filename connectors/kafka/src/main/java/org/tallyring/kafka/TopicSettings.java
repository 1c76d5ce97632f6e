package org.tallyring.kafka;

import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.consumer.ConsumerConfig;

/**
 * What to read.
 *
 * @param bootstrap where to find the brokers, {@code host:port,…}
 * @param topic the topic
 * @param group the consumer group: its members share the partitions
 * @param start where the group begins in a partition that it has not read from yet
 * @param properties other settings of Kafka's consumer, for example for TLS
 */
public record TopicSettings(
    String bootstrap,
    String topic,
    String group,
    TopicStart start,
    Map<String, String> properties) {

  /** Copies the properties. */
  public TopicSettings {
    properties = Map.copyOf(properties);
  }

  /** What both clients of Kafka need, the one that reads and the one that asks. */
  Properties connection() {
    Properties connection = new Properties();
    connection.putAll(properties);
    connection.put(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrap);
    return connection;
  }

  Map<String, Object> consumer() {
    Map<String, Object> consumer = new HashMap<>();
    // What a producer took back was never there.
    consumer.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed");
    // For so long nobody reads the partitions of a member that was killed. Kafka's own is 45 s.
    consumer.put(ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG, 10_000);
    consumer.putAll(properties);
    consumer.put(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrap);
    consumer.put(ConsumerConfig.GROUP_ID_CONFIG, group);
    consumer.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
    consumer.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, start.resetPolicy());
    return consumer;
  }
}
