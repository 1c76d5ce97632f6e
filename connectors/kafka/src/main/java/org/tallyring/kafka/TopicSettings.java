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
 * @param start where a new group begins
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

  TopicSettings inGroup(String other) {
    return new TopicSettings(bootstrap, topic, other, start, properties);
  }

  Map<String, Object> consumer() {
    Map<String, Object> consumer = new HashMap<>();
    // What a producer took back was never there.
    consumer.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed");
    // The partitions of a killed member wait this long; Kafka's default is 45 s. With the consumer
    // group protocol, the broker sets the timeout.
    if (!"consumer".equalsIgnoreCase(properties.get(ConsumerConfig.GROUP_PROTOCOL_CONFIG))) {
      consumer.put(ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG, 10_000);
    }
    // Each poll costs a request for the topic's id.
    consumer.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, 20_000);
    consumer.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, false);
    consumer.putAll(properties);
    consumer.put(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrap);
    consumer.put(ConsumerConfig.GROUP_ID_CONFIG, group);
    consumer.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
    // An automatic reset would skip or repeat records without telling the reader.
    consumer.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "none");
    return consumer;
  }
}
