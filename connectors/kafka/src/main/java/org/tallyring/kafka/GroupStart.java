package org.tallyring.kafka;

import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/**
 * Decides where a group reads each partition from. {@link TopicStart} applies once: the first
 * member commits an offset for every partition. A partition without a commit is newer than the
 * group, and is read from its beginning.
 */
final class GroupStart {

  private final String topicId;
  private final boolean fromBeginning;

  /** The start positions if the group turns out to be new. */
  private final Map<TopicPartition, Checkpoint> initial = new HashMap<>();

  private boolean overridden;
  private boolean resumes;

  /** Reads from the beginning, for a topic that was recreated while the reader ran. */
  GroupStart(String topicId) {
    this.topicId = topicId;
    fromBeginning = true;
  }

  /**
   * Resolves the configured start now, so that nothing written while the reader joins its group is
   * skipped.
   *
   * @param inherited commits of another group, which take precedence
   */
  GroupStart(
      Consumer<?, ?> consumer,
      TopicSettings settings,
      String topicId,
      Map<TopicPartition, OffsetAndMetadata> inherited) {
    this.topicId = topicId;
    fromBeginning = settings.start().equals(TopicStart.BEGINNING);
    Set<TopicPartition> partitions =
        consumer.partitionsFor(settings.topic()).stream()
            .map(partition -> new TopicPartition(partition.topic(), partition.partition()))
            .collect(Collectors.toSet());
    Map<TopicPartition, OffsetAndMetadata> own = consumer.committed(partitions);
    offsets(consumer, partitions, settings.start())
        .forEach((partition, offset) -> {
          OffsetAndMetadata commit = inherited.get(partition);
          initial.put(
              partition, commit == null ? Checkpoint.startingAt(offset, topicId) : read(commit));
          OffsetAndMetadata resumed = own.get(partition) == null ? commit : own.get(partition);
          resumes |= resumed != null;
          overridden |= resumed != null && read(resumed).next() != offset;
        });
  }

  /** Whether a committed offset overrides the configured start with a different one. */
  boolean isOverridden() {
    return overridden;
  }

  /** Whether the group had or inherited a commit when the reader was opened. */
  boolean resumes() {
    return resumes;
  }

  private static Map<TopicPartition, Long> offsets(
      Consumer<?, ?> consumer, Set<TopicPartition> partitions, TopicStart start) {
    Map<TopicPartition, Long> offsets =
        new HashMap<>(
            start.resetPolicy().equals(TopicStart.BEGINNING.resetPolicy())
                ? consumer.beginningOffsets(partitions)
                : consumer.endOffsets(partitions));
    Instant time = start.time().orElse(null);
    if (time != null) {
      Map<TopicPartition, Long> times = new HashMap<>();
      partitions.forEach(partition -> times.put(partition, time.toEpochMilli()));
      consumer
          .offsetsForTimes(times)
          .forEach((partition, found) -> {
            if (found != null) {
              offsets.put(partition, found.offset());
            }
          });
    }
    return offsets;
  }

  /** Returns where to read newly assigned partitions from. The consumer must be a group member. */
  Map<TopicPartition, Checkpoint> of(Consumer<?, ?> consumer, Set<TopicPartition> assigned) {
    Set<TopicPartition> all = new HashSet<>(assigned);
    all.addAll(initial.keySet());
    Map<TopicPartition, OffsetAndMetadata> commits = new HashMap<>(consumer.committed(all));
    commits.values().removeIf(commit -> commit == null);
    boolean started =
        commits.values().stream().anyMatch(commit -> Checkpoint.of(commit, true).topicId() != null);
    Map<TopicPartition, Checkpoint> checkpoints = new HashMap<>();
    for (TopicPartition partition : all) {
      OffsetAndMetadata commit = commits.get(partition);
      Checkpoint beginning = Checkpoint.startingAt(0, topicId);
      Checkpoint absent = started ? beginning : initial.getOrDefault(partition, beginning);
      checkpoints.put(partition, commit == null ? absent : read(commit));
    }
    if (!started) {
      checkpoints.forEach((partition, checkpoint) -> commits.put(partition, checkpoint.toCommit()));
      consumer.commitSync(commits);
    }
    checkpoints.keySet().retainAll(assigned);
    return checkpoints;
  }

  /** Parses a commit. One for a deleted topic of the same name yields offset 0. */
  Checkpoint read(OffsetAndMetadata commit) {
    Checkpoint checkpoint = Checkpoint.of(commit, fromBeginning);
    return checkpoint.topicId() == null || topicId.equals(checkpoint.topicId())
        ? checkpoint.withTopicId(topicId)
        : Checkpoint.startingAt(0, topicId);
  }
}
