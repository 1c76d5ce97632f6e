package org.tallyring.kafka;

import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.consumer.ConsumerConfig;

/**
 * The topic to read and the consumer's configuration.
 *
 * @param bootstrap the bootstrap servers, {@code host:port,…}
 * @param topic the topic name
 * @param group the consumer group, whose members share the partitions
 * @param start where a new group starts
 * @param properties additional Kafka consumer properties, for example for TLS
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

  /** The connection properties for the admin client. */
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
    // Records of aborted transactions must not count.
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
    // An automatic reset would silently skip or reread records.
    consumer.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "none");
    return consumer;
  }
}
