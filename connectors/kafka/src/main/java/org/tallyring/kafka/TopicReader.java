package org.tallyring.kafka;

import com.google.common.collect.Maps;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.LogTruncationException;
import org.apache.kafka.clients.consumer.NoOffsetForPartitionException;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.client.Increment;
import org.tallyring.client.SourceRecorder;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TallyringException;
import org.tallyring.proto.v1.ErrorReason;

/**
 * Reads a topic and counts each record once, across failures of the reader, the brokers and the
 * cluster, and with any number of readers.
 *
 * <p>The cluster stores up to which offset it has counted each partition ({@link SourceRecorder}).
 * The group's commits only say where to resume, and are ahead of what is counted only after a
 * restore or a rollback, which {@link Checkpoint} reveals. So every failure has the same remedy:
 * read again from the last offsets that are certainly counted.
 *
 * <p>{@link #run} does everything on one thread; any thread may call the other methods.
 */
public final class TopicReader implements AutoCloseable {

  private static final Logger logger = LoggerFactory.getLogger(TopicReader.class);

  private static final Duration POLL_TIMEOUT = Duration.ofMillis(200);
  private static final Duration COMMIT_INTERVAL = Duration.ofSeconds(2);
  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);
  private static final Duration OPEN_TIMEOUT = Duration.ofSeconds(60);

  /** How often an idle reader checks for a recreated topic and for replaced counts. */
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(10);

  private final TopicSettings settings;
  private final @Nullable String destination;
  private final EarlierGroups earlier;
  private final RecordReading reading;
  private final TopicAdmin admin;
  private final TopicSource source;
  private final Consumer<byte[], byte[]> consumer;
  private final boolean startOverridden;

  /** The assigned partitions, except those whose position is yet to be decided. */
  private final Map<TopicPartition, PartitionCursor> cursors = new HashMap<>();

  /** The cursors of the partitions that the current rebalance has taken. */
  private final Map<TopicPartition, PartitionCursor> revoked = new HashMap<>();

  private final LongAdder leftOut = new LongAdder();
  private final LongAdder lost = new LongAdder();
  private volatile List<PartitionProgress> progress = List.of();
  private volatile @Nullable String problem;
  private volatile boolean stopped;

  private GroupStart start;
  private boolean hasJoined;
  private boolean hasCheckedMembers;
  private boolean mustCheckPositions;
  private boolean mustCommitCountsId;
  private long committedAt = System.nanoTime();
  private long checkedAt = System.nanoTime();

  private TopicReader(
      TopicSettings settings,
      RecordReading reading,
      TopicAdmin admin,
      TopicSource source,
      ReaderOptions options) {
    this.settings = settings;
    destination = options.destination();
    earlier = new EarlierGroups(admin, source, options.formerGroup());
    this.reading = reading;
    this.admin = admin;
    this.source = source;
    Map<String, Object> properties = settings.consumer();
    if (destination != null) {
      properties.putIfAbsent(ConsumerConfig.CLIENT_ID_CONFIG, clientIdPrefix() + destination);
    }
    consumer =
        new KafkaConsumer<>(properties, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    try {
      // Queried before the commits, because another member commits before it counts.
      boolean hasCounted = options.metric() != null && source.hasCounted();
      start = new GroupStart(consumer, settings, source.topicId(), earlier.inherited());
      if (hasCounted && !start.resumes() && settings.start().equals(TopicStart.END)) {
        throw new KafkaException(
            "metric %s has counted records of the topic, but group %s has no offsets, so a start at the end could skip records. Start at the time at which counting began; no record counts twice"
                .formatted(options.metric(), settings.group()));
      }
      startOverridden = start.isOverridden();
    } catch (RuntimeException failure) {
      consumer.close();
      throw failure;
    }
  }

  /**
   * Finds the topic.
   *
   * @param client records what is read; closed by the caller, after the reader
   * @throws KafkaException if the topic does not exist, or no broker can be reached
   * @throws TallyringException if the cluster cannot be reached
   */
  public static TopicReader open(
      TallyringClient client, TopicSettings settings, RecordReading reading) {
    return open(client, settings, reading, ReaderOptions.DEFAULT);
  }

  /** As {@link #open(TallyringClient, TopicSettings, RecordReading)}, with options. */
  public static TopicReader open(
      TallyringClient client,
      TopicSettings settings,
      RecordReading reading,
      ReaderOptions options) {
    TopicAdmin admin = new TopicAdmin(settings);
    try {
      TopicSource source =
          new TopicSource(client, settings.topic(), admin.topicId(OPEN_TIMEOUT), options);
      String former = options.formerGroup();
      if (former != null && !admin.isAuthorizedFor(settings.group())) {
        logger.warn(
            "Kafka denies access to group {}, so this reader stays in group {}. No other cluster may use it",
            settings.group(),
            former);
        return new TopicReader(settings.inGroup(former), reading, admin, source, options);
      }
      return new TopicReader(settings, reading, admin, source, options);
    } catch (RuntimeException failure) {
      admin.close();
      throw failure;
    }
  }

  /**
   * Reads until {@link #close} is called.
   *
   * @throws TallyringException on a non-retryable error from the cluster, for example if the
   *     namespace does not exist
   * @throws KafkaException on a non-retryable error from Kafka
   */
  public void run() {
    try (admin;
        consumer) {
      try {
        consumer.subscribe(List.of(settings.topic()), new RebalanceListener());
        while (!stopped) {
          step();
        }
      } catch (WakeupException closed) {
        if (!stopped) {
          throw closed;
        }
      } catch (RuntimeException | Error failure) {
        // Otherwise closing the consumer would commit the cursors' offsets.
        cursors.clear();
        throw failure;
      }
      try {
        settle();
      } catch (WakeupException pending) {
        // The wakeup of close() is delivered once, to whichever call comes next.
        settle();
      }
    } finally {
      source.close();
    }
  }

  private void step() {
    try {
      try {
        pollAndRecord();
      } catch (OffsetOutOfRangeException outOfRange) {
        if (!switchToRecreatedTopic()) {
          reposition(outOfRange);
        }
      }
      if (System.nanoTime() - committedAt >= COMMIT_INTERVAL.toNanos()) {
        settle();
      }
      problem = null;
    } catch (RegistryUnavailableException failure) {
      retry(String.valueOf(failure.getMessage()));
    } catch (RetriableException failure) {
      retry("Kafka is unavailable: " + failure.getMessage());
    } catch (CommitFailedException | RebalanceInProgressException rebalancing) {
      seekAll();
    } catch (TallyringException failure) {
      if (!isTransient(failure)) {
        throw failure;
      }
      source.close();
      if (failure.reason() == ErrorReason.ERROR_REASON_SNAPSHOT_CONFLICT) {
        // A rollback of the data directories keeps the counts id.
        cursors.values().forEach(PartitionCursor::invalidate);
      }
      cursors.values().forEach(PartitionCursor::rewind);
      retry("cannot record to the cluster: " + failure.getMessage());
    }
    updateProgress();
  }

  /** A namespace that disappears while the reader is retrying is assumed to be being recreated. */
  private boolean isTransient(TallyringException failure) {
    return failure.isRetryable()
        || failure.isInDoubt()
        || failure.reason() == ErrorReason.ERROR_REASON_SNAPSHOT_CONFLICT
        || (problem != null && failure.reason() == ErrorReason.ERROR_REASON_NAMESPACE_NOT_FOUND);
  }

  private void retry(String reason) {
    if (!reason.equals(problem)) {
      logger.warn("{}: {}. Retrying", settings.topic(), reason);
    }
    problem = reason;
    mustCheckPositions = true;
    seekAll();
    LockSupport.parkNanos(RETRY_DELAY.toNanos());
  }

  /** Every path that does not record a whole poll seeks all partitions, so that none skips it. */
  private void pollAndRecord() {
    ConsumerRecords<byte[], byte[]> messages = poll();
    // Only a newcomer checks, so that it never stops a running reader.
    if (destination != null && hasJoined && !hasCheckedMembers) {
      requireOneDestination();
      hasCheckedMembers = true;
    }
    boolean due = problem != null || System.nanoTime() - checkedAt >= CHECK_INTERVAL.toNanos();
    // After the poll: if the id is still the same, the records are from this topic.
    if ((due || !messages.isEmpty()) && switchToRecreatedTopic()) {
      return;
    }
    if (due) {
      checkedAt = System.nanoTime();
      if (source.tryOpen() && source.recorder().isReplaced()) {
        source.close();
        cursors.values().forEach(PartitionCursor::rewind);
        source.recorder();
        seekAll();
        return;
      }
    }
    boolean check = (due || mustCheckPositions) && source.tryOpen();
    if (positionNewPartitions()
        || (source.isOpen() && rewindIfReplaced())
        || (check && rewindIfRolledBack())
        || !record(messages)) {
      seekAll();
    }
  }

  private ConsumerRecords<byte[], byte[]> poll() {
    try {
      return consumer.poll(POLL_TIMEOUT);
    } catch (NoOffsetForPartitionException notPositionedYet) {
      return ConsumerRecords.empty();
    }
  }

  private boolean positionNewPartitions() {
    Set<TopicPartition> added = new HashSet<>(consumer.assignment());
    added.removeAll(cursors.keySet());
    if (!added.isEmpty()) {
      mustCheckPositions = true;
      start
          .of(consumer, added)
          .forEach((partition, checkpoint) -> {
            PartitionCursor previous = revoked.remove(partition);
            cursors.put(
                partition,
                previous == null
                    ? new PartitionCursor(partition.partition(), checkpoint)
                    : previous.resume(checkpoint));
          });
    }
    return !added.isEmpty();
  }

  private void seekAll() {
    Set<TopicPartition> assigned = consumer.assignment();
    cursors.keySet().retainAll(assigned);
    cursors.forEach((partition, cursor) -> consumer.seek(partition, cursor.position().toCommit()));
  }

  /** Returns false if it stopped because the counts were replaced. */
  private boolean record(ConsumerRecords<byte[], byte[]> messages) {
    for (Map.Entry<TopicPartition, PartitionCursor> partition : cursors.entrySet()) {
      PartitionCursor cursor = partition.getValue();
      for (ConsumerRecord<byte[], byte[]> message : messages.records(partition.getKey())) {
        List<Increment> increments = reading.readAll(message, cursor.position().state());
        if (!increments.isEmpty() && !source.isOpen() && rewindIfReplaced()) {
          return false;
        }
        boolean isRecorded = false;
        for (int i = 0; i < increments.size(); i++) {
          commitNewCountsId();
          String part = cursor.partOf(message.leaderEpoch(), source::parts);
          isRecorded |=
              source.record(
                  part, message.offset(), increments.size() == 1 ? 0 : i + 1, increments.get(i));
        }
        if (!isRecorded) {
          leftOut.increment();
        }
        cursor.advance(message.offset(), message.leaderEpoch(), isRecorded);
      }
    }
    return true;
  }

  /**
   * A restore finds the group's start through the counts id in its commits. So they must name the
   * counts before these hold a record.
   */
  private void commitNewCountsId() {
    if (mustCommitCountsId) {
      consumer.commitSync(
          Map.copyOf(Maps.transformValues(cursors, cursor -> cursor.settled().toCommit())),
          CHECK_INTERVAL);
      mustCommitCountsId = false;
    }
  }

  /** Returns whether any partition was counted into counts that a snapshot has replaced. */
  private boolean rewindIfReplaced() {
    long countsId = source.recorder().countsId();
    boolean replaced = false;
    if (countsId != Checkpoint.UNKNOWN
        && cursors.values().stream().anyMatch(cursor -> cursor.position().countsId() != countsId)) {
      // The counts may come from another cluster, whose group started earlier than this one.
      Map<TopicPartition, OffsetAndMetadata> inherited = earlier.ofLineage();
      mustCommitCountsId = true;
      for (Map.Entry<TopicPartition, PartitionCursor> each : cursors.entrySet()) {
        OffsetAndMetadata commit = inherited.get(each.getKey());
        replaced |= commit != null && each.getValue().startAtOrBefore(start.read(commit).first());
        replaced |= each.getValue().adoptCountsId(countsId);
      }
    }
    if (replaced) {
      logger.warn(
          "{}: the counts were replaced. Reading again what may be missing", settings.topic());
    }
    return replaced;
  }

  /** Updates the reported positions. Returns whether it rewound, because the cluster lost one. */
  private boolean rewindIfRolledBack() {
    Map<Integer, Long> ends = source.ends();
    for (Map.Entry<TopicPartition, PartitionCursor> each : cursors.entrySet()) {
      long end = ends.getOrDefault(each.getKey().partition(), 0L);
      if (end < each.getValue().position().reported()) {
        if (!source.isExplainedByDeletion(end, !mustCheckPositions)) {
          logger.warn("{}: the counts were rolled back. Reading again", each.getKey());
          // The open recorder would skip the records that it knows as counted.
          source.close();
          cursors.values().forEach(PartitionCursor::invalidate);
          cursors.values().forEach(PartitionCursor::rewind);
          return true;
        }
        logger.warn(
            "{}: counted offsets are missing, and a metric was deleted. To count them again, reset the group's offsets",
            each.getKey());
      }
      each.getValue().setReported(end);
    }
    mustCheckPositions = false;
    return false;
  }

  private boolean switchToRecreatedTopic() {
    String topicId = admin.topicId(CHECK_INTERVAL);
    if (topicId.equals(source.topicId())) {
      return false;
    }
    logger.warn(
        "{}: the topic was recreated. Reading the new one from its beginning", settings.topic());
    source.switchTo(topicId);
    start = new GroupStart(topicId);
    cursors.clear();
    consumer.unsubscribe();
    consumer.subscribe(List.of(settings.topic()), new RebalanceListener());
    return true;
  }

  /** Handles offsets that retention or log truncation has removed. */
  private void reposition(OffsetOutOfRangeException outOfRange) {
    if (!positionNewPartitions()) {
      Map<TopicPartition, Long> firsts = consumer.beginningOffsets(outOfRange.partitions());
      Map<TopicPartition, Long> ends = consumer.endOffsets(outOfRange.partitions());
      Map<TopicPartition, OffsetAndMetadata> divergent =
          outOfRange instanceof LogTruncationException truncated
              ? truncated.divergentOffsets()
              : Map.of();
      cursors.forEach((partition, cursor) -> {
        long next = cursor.position().next();
        long first = firsts.getOrDefault(partition, next);
        OffsetAndMetadata diverged = divergent.get(partition);
        long end = diverged == null ? ends.getOrDefault(partition, next) : diverged.offset();
        if (next < first) {
          long unread = cursor.skipTo(first);
          lost.add(unread);
          logger.warn(
              unread > 0
                  ? "{}: {} records were deleted before they were read. Raise the topic's retention, or add readers"
                  : "{}: {} deleted records cannot be read again. They are missing if the restored snapshot is older",
              partition,
              unread > 0 ? unread : first - next);
        } else if (next > end) {
          logger.warn(
              "{}: the log was truncated from offset {} to {}. The removed records stay counted",
              partition,
              next,
              end);
          cursor.truncateTo(end);
        }
      });
    }
    seekAll();
  }

  private String clientIdPrefix() {
    return "tallyring/" + settings.topic() + "/";
  }

  /** Readers with different destinations would each count only their share of the partitions. */
  private void requireOneDestination() {
    for (String member : admin.members(settings.group())) {
      if (member.startsWith(clientIdPrefix()) && !member.equals(clientIdPrefix() + destination)) {
        throw new KafkaException(
            "group %s has a reader that counts into %s, not into %s. Use another group, or stop that reader"
                .formatted(
                    settings.group(), member.substring(clientIdPrefix().length()), destination));
      }
    }
  }

  private void updateProgress() {
    progress =
        cursors.entrySet().stream()
            .map(entry ->
                new PartitionProgress(
                    entry.getKey().partition(),
                    entry.getValue().position().next(),
                    consumer.currentLag(entry.getKey()).orElse(-1)))
            .sorted(Comparator.comparingInt(PartitionProgress::partition))
            .toList();
  }

  /** Waits until everything read so far is counted, then commits. */
  private void settle() {
    committedAt = System.nanoTime();
    source.flush();
    if (source.isOpen()
        && cursors.values().stream().anyMatch(PartitionCursor::isUncommitted)
        && rewindIfRolledBack()) {
      seekAll();
    }
    Map<TopicPartition, OffsetAndMetadata> commits = new HashMap<>();
    cursors.forEach((partition, cursor) -> {
      Checkpoint checkpoint = cursor.settle();
      if (checkpoint != null) {
        commits.put(partition, checkpoint.toCommit());
      }
    });
    if (commits.isEmpty()) {
      return;
    }
    try {
      consumer.commitSync(commits, CHECK_INTERVAL);
      cursors.values().forEach(PartitionCursor::committed);
    } catch (RetriableException | CommitFailedException | RebalanceInProgressException later) {
      // A reader that resumes from an earlier commit only sends duplicates.
      logger.info("{}: not committed yet ({})", settings.topic(), later.toString());
    }
  }

  /** Whether the group resumes from commits that differ from {@link TopicSettings#start}. */
  public boolean isStartOverridden() {
    return startOverridden;
  }

  /** How far each assigned partition is read. */
  public List<PartitionProgress> progress() {
    return progress;
  }

  /** How many increments were counted, by this reader or earlier. */
  public long counted() {
    return source.counted();
  }

  /** How many of {@link #counted} had been counted before. */
  public long duplicates() {
    return source.duplicates();
  }

  /** How many records were skipped, because they hold no valid increment. */
  public long leftOut() {
    return leftOut.sum();
  }

  /** How many offsets Kafka deleted before the group had read them. */
  public long lost() {
    return lost.sum();
  }

  /** The error that the reader is retrying; empty while it makes progress. */
  public Optional<String> problem() {
    return Optional.ofNullable(problem);
  }

  /** Stops {@link #run} once the records read so far are counted. */
  @Override
  public void close() {
    stopped = true;
    consumer.wakeup();
  }

  /**
   * Drops the cursors of reassigned partitions. New ones are positioned after the poll, where a
   * failure can be retried.
   */
  private final class RebalanceListener implements ConsumerRebalanceListener {

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
      onPartitionsLost(partitions);
      revoked.keySet().retainAll(consumer.assignment());
      hasJoined = true;
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
      try {
        settle();
      } catch (TallyringException failure) {
        logger.info(
            "{}: cannot commit before the rebalance, so the next reader rereads from the"
                + " last commit ({})",
            settings.topic(),
            failure.getMessage());
      } finally {
        onPartitionsLost(partitions);
      }
    }

    @Override
    public void onPartitionsLost(Collection<TopicPartition> partitions) {
      revoked.putAll(Maps.filterKeys(cursors, partitions::contains));
      partitions.forEach(cursors::remove);
    }
  }
}
