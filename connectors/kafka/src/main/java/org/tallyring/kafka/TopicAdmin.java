package org.tallyring.kafka;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Queries the brokers for topic and group metadata that a consumer does not expose. */
final class TopicAdmin implements AutoCloseable {

  private final Properties connection;
  private final String topic;
  private @Nullable Admin admin;

  TopicAdmin(TopicSettings settings) {
    connection = settings.connection();
    // The admin client's rebootstrap busy-loops while no broker responds. The client is recreated
    // after a timeout instead.
    connection.put(AdminClientConfig.METADATA_RECOVERY_STRATEGY_CONFIG, "none");
    topic = settings.topic();
  }

  /** The topic's id, which changes when the topic is recreated. */
  String topicId(Duration timeout) {
    DescribeTopicsOptions options = new DescribeTopicsOptions().timeoutMs((int) timeout.toMillis());
    TopicDescription description =
        await(admin().describeTopics(List.of(topic), options).allTopicNames()).get(topic);
    return (description == null ? Uuid.ZERO_UUID : description.topicId()).toString();
  }

  /** Whether Kafka's ACLs let this client use a group. */
  boolean isAuthorizedFor(String group) {
    try {
      await(admin().listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata());
      return true;
    } catch (GroupAuthorizationException denied) {
      return false;
    }
  }

  /** The commits of a group for all topics; none if this client may not read them. */
  Map<TopicPartition, OffsetAndMetadata> commits(String group) {
    try {
      return await(admin().listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata());
    } catch (GroupAuthorizationException denied) {
      return Map.of();
    }
  }

  /** The matching groups that this client may describe, sorted. */
  List<String> groups(Pattern name) {
    return await(admin().listGroups().all()).stream()
        .map(GroupListing::groupId)
        .filter(name.asMatchPredicate())
        .sorted()
        .toList();
  }

  /** The client ids of a group's members. */
  List<String> members(String group) {
    return await(admin().describeConsumerGroups(List.of(group)).all()).values().stream()
        .flatMap(description -> description.members().stream())
        .map(MemberDescription::clientId)
        .toList();
  }

  private Admin admin() {
    if (admin == null) {
      admin = Admin.create(connection);
    }
    return admin;
  }

  private <T> T await(KafkaFuture<T> result) {
    try {
      return result.get();
    } catch (ExecutionException failure) {
      if (failure.getCause() instanceof TimeoutException) {
        close();
      }
      throw failure.getCause() instanceof KafkaException cause
          ? cause
          : new KafkaException("a request about topic " + topic + " failed", failure);
    } catch (InterruptedException interrupted) {
      throw new InterruptException(interrupted);
    }
  }

  @Override
  public void close() {
    if (admin != null) {
      admin.close(Duration.ZERO);
      admin = null;
    }
  }
}
