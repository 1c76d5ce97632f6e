package org.tallyring.kafka;

import org.jspecify.annotations.Nullable;

/**
 * Settings that a {@link TopicReader} cannot derive from its {@link RecordReading}.
 *
 * @param assignedTimes whether event times are Kafka record timestamps. A producer's retry has
 *     another timestamp, so deduplication by event id then does not compare times
 * @param formerGroup the reader's previous consumer group, or null. A new group inherits its
 *     offsets if the namespace has counted the metric from the topic. It prefers those of a group
 *     {@code formerGroup.CLUSTER_ID} from whose counts the namespace was restored
 * @param metric the metric of all records; null if they have several
 * @param destination names the cluster, namespace and metrics, or null. The reader fails if it
 *     joins a group in which another reader of the topic has a different one
 */
public record ReaderOptions(
    boolean assignedTimes,
    @Nullable String formerGroup,
    @Nullable String metric,
    @Nullable String destination) {

  /** Records carry their own event times, and there is no previous consumer group. */
  public static final ReaderOptions DEFAULT = new ReaderOptions(false, null, null);

  /** Creates options without a destination. */
  public ReaderOptions(
      boolean assignedTimes, @Nullable String formerGroup, @Nullable String metric) {
    this(assignedTimes, formerGroup, metric, null);
  }
}
