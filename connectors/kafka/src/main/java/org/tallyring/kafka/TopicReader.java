package org.tallyring.kafka;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.LongAdder;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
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
 * Reads a topic and counts each record once, whatever happens to the reader, the brokers and the
 * cluster, and however many read it.
 *
 * <p>The cluster remembers up to which offset of each partition it has counted ({@link
 * SourceRecorder}). What Kafka keeps of the group is only where to go on, and never ahead of what
 * counts. So the group may be rewound, be deleted, or lose its place: what is read again does not
 * count again. A topic that was deleted and made anew is another source, since it has another id.
 *
 * <p>When a snapshot has replaced the counts, what came behind it does not count any more. Each
 * partition is then read again from its {@link Origin}.
 *
 * <p>{@link #run} does everything on one thread; the other methods are for any.
 */
public final class TopicReader implements AutoCloseable {

  private static final Logger logger = LoggerFactory.getLogger(TopicReader.class);

  private static final Duration POLL = Duration.ofMillis(200);

  /** How often Kafka is told how far the group is; what lies behind is read again after a crash. */
  private static final Duration BETWEEN_COMMITS = Duration.ofSeconds(2);

  private static final Duration AFTER_FAILURE = Duration.ofSeconds(1);

  /** How often to ask whether the counts were replaced, while nothing comes that would show it. */
  private static final Duration BETWEEN_LOOKS = Duration.ofSeconds(10);

  private final TallyringClient client;
  private final TopicSettings settings;
  private final RecordReading reading;
  private final Consumer<byte[], byte[]> consumer;
  private final String source;

  /** For each partition at hand the offset that comes behind what was read. */
  private final Map<TopicPartition, Long> read = new HashMap<>();

  /** Where each partition at hand is read from again if something could not be counted. */
  private final Map<TopicPartition, Long> settled = new HashMap<>();

  /** Where the counting of each partition at hand began. */
  private final Map<TopicPartition, Origin> origins = new HashMap<>();

  private final LongAdder counted = new LongAdder();
  private final LongAdder leftOut = new LongAdder();
  private volatile List<PartitionProgress> progress = List.of();
  private volatile boolean stopped;

  /** Opened with the first record, since its reading may make the namespace. */
  private @Nullable SourceRecorder recorder;

  private long committedAt = System.nanoTime();
  private long lookedAt = System.nanoTime();

  private TopicReader(
      TallyringClient client,
      TopicSettings settings,
      RecordReading reading,
      Consumer<byte[], byte[]> consumer,
      String source) {
    this.client = client;
    this.settings = settings;
    this.reading = reading;
    this.consumer = consumer;
    this.source = source;
  }

  /**
   * Finds the topic.
   *
   * @param client records what is read; closed by the caller, after the reader
   * @throws KafkaException if the topic is not there, or no broker can be reached
   * @throws TallyringException if the cluster cannot be reached
   */
  public static TopicReader open(
      TallyringClient client, TopicSettings settings, RecordReading reading) {
    String source = settings.topic() + "/" + topicId(settings);
    return new TopicReader(
        client,
        settings,
        reading,
        new KafkaConsumer<>(
            settings.consumer(), new ByteArrayDeserializer(), new ByteArrayDeserializer()),
        source);
  }

  private static Uuid topicId(TopicSettings settings) {
    try (Admin admin = Admin.create(settings.connection())) {
      TopicDescription topic =
          admin
              .describeTopics(List.of(settings.topic()))
              .allTopicNames()
              .get()
              .get(settings.topic());
      return topic == null ? Uuid.ZERO_UUID : topic.topicId();
    } catch (ExecutionException failure) {
      throw failure.getCause() instanceof KafkaException told
          ? told
          : new KafkaException("topic " + settings.topic() + ": not described", failure);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new KafkaException("interrupted while looking for " + settings.topic(), interrupted);
    }
  }

  /**
   * Reads until {@link #close} is called.
   *
   * @throws TallyringException if the cluster refuses what another attempt would not change, for
   *     example because there is no such namespace
   * @throws KafkaException if Kafka does
   */
  public void run() {
    try {
      consumer.subscribe(List.of(settings.topic()), new Partitions());
      while (!stopped) {
        try {
          ConsumerRecords<byte[], byte[]> messages = poll(POLL);
          if (recorder == null || !beginAgainIfReplaced(recorder)) {
            record(messages);
          }
          if (System.nanoTime() - committedAt >= BETWEEN_COMMITS.toNanos()) {
            settle();
          }
          if (System.nanoTime() - lookedAt >= BETWEEN_LOOKS.toNanos()) {
            requirePresentCounts();
          }
        } catch (TallyringException failure) {
          readAgain(failure);
        }
      }
      settle();
    } catch (WakeupException closed) {
      if (!stopped) {
        throw closed;
      }
      settle();
    } finally {
      closeRecorder();
      consumer.close();
    }
  }

  private SourceRecorder recorder() {
    SourceRecorder open = recorder;
    if (open == null) {
      open = client.source(source);
      recorder = open;
      lookedAt = System.nanoTime();
    }
    return open;
  }

  private void closeRecorder() {
    if (recorder != null) {
      recorder.close();
      recorder = null;
    }
  }

  /** Notes where partitions begin that are new here, in case what comes now must be read again. */
  private ConsumerRecords<byte[], byte[]> poll(Duration patience) {
    ConsumerRecords<byte[], byte[]> messages = consumer.poll(patience);
    for (TopicPartition partition : messages.partitions()) {
      long first = messages.records(partition).get(0).offset();
      settled.putIfAbsent(partition, first);
      origins.putIfAbsent(partition, new Origin(Origin.UNKNOWN, first));
    }
    return messages;
  }

  private void record(ConsumerRecords<byte[], byte[]> messages) {
    for (TopicPartition partition : messages.partitions()) {
      String part = Integer.toString(partition.partition());
      for (ConsumerRecord<byte[], byte[]> message : messages.records(partition)) {
        Increment increment = reading.read(message);
        if (increment == null) {
          leftOut.increment();
        } else if (recorder == null && beginAgainIfReplaced(recorder())) {
          return;
        } else {
          record(part, message.offset(), increment);
        }
        read.put(partition, message.offset() + 1);
      }
    }
    noteProgress();
  }

  private void requirePresentCounts() {
    lookedAt = System.nanoTime();
    if (recorder != null && recorder.isReplaced()) {
      throw TallyringException.definite(
          ErrorReason.ERROR_REASON_SNAPSHOT_CONFLICT, "its counts were replaced");
    }
  }

  /**
   * Goes back to the origins of partitions that were counted into other counts than the present.
   *
   * @return whether there is anything to read again
   */
  private boolean beginAgainIfReplaced(SourceRecorder open) {
    long present = open.countsId();
    if (present == Origin.UNKNOWN) {
      return false;
    }
    Map<TopicPartition, Long> again = new HashMap<>();
    origins.forEach(
        (partition, origin) -> {
          if (origin.countsId() != present && origin.countsId() != Origin.UNKNOWN) {
            again.put(partition, origin.offset());
          }
        });
    if (!again.isEmpty()) {
      try {
        Map<TopicPartition, Long> kept = consumer.beginningOffsets(again.keySet());
        again.replaceAll((partition, first) -> Math.max(kept.getOrDefault(partition, 0L), first));
      } catch (RetriableException unreachable) {
        // What was read just now is left out, and comes again when this succeeds.
        logger.info("{}: not read again yet ({})", again.keySet(), unreachable.toString());
        return true;
      }
      logger.warn("{}: the counts were replaced, reading again what may be missing", again);
      again.forEach(consumer::seek);
      settled.putAll(again);
      read.keySet().removeAll(again.keySet());
    }
    origins.replaceAll((partition, origin) -> origin.in(present));
    return !again.isEmpty();
  }

  private void record(String part, long offset, Increment increment) {
    SourceRecorder open = recorder();
    try {
      open.record(part, offset, increment);
      counted.increment();
    } catch (TallyringException failure) {
      if (open.failure().isPresent() || failure.isRetryable() || failure.isInDoubt()) {
        throw failure;
      }
      logger.warn(
          "{}-{} at offset {}: left out, {}", settings.topic(), part, offset, failure.getMessage());
      leftOut.increment();
    }
  }

  private void noteProgress() {
    Map<Integer, PartitionProgress> partitions = new TreeMap<>();
    for (TopicPartition partition : consumer.assignment()) {
      Long next = read.get(partition);
      Long place = next == null ? settled.get(partition) : next;
      partitions.put(
          partition.partition(),
          new PartitionProgress(
              partition.partition(),
              place == null ? -1 : place,
              consumer.currentLag(partition).orElse(-1)));
    }
    progress = List.copyOf(partitions.values());
  }

  /** Waits until everything read so far counts, then tells Kafka. */
  private void settle() {
    committedAt = System.nanoTime();
    if (read.isEmpty()) {
      return;
    }
    if (recorder != null) {
      recorder.flush();
    }
    settled.putAll(read);
    Map<TopicPartition, OffsetAndMetadata> places = new HashMap<>();
    read.forEach(
        (partition, next) ->
            places.put(
                partition,
                origins.getOrDefault(partition, new Origin(Origin.UNKNOWN, next)).beside(next)));
    try {
      consumer.commitSync(places);
      read.clear();
    } catch (RetriableException | CommitFailedException | RebalanceInProgressException later) {
      // Only a hint: whoever goes on from an earlier place finds that the rest counts.
      logger.info("{}: not committed yet ({})", settings.topic(), later.toString());
    }
  }

  /** Begins again behind what counts for sure. */
  private void readAgain(TallyringException failure) {
    if (!failure.isRetryable()
        && !failure.isInDoubt()
        && failure.reason() != ErrorReason.ERROR_REASON_SNAPSHOT_CONFLICT) {
      throw failure;
    }
    logger.warn(
        "{}: reading again from the last place that counts, since {}",
        settings.topic(),
        failure.getMessage());
    closeRecorder();
    while (recorder == null && !stopped) {
      try {
        recorder();
      } catch (TallyringException unreachable) {
        // Kafka takes a member that does not poll for dead, and gives its partitions to another.
        consumer.pause(consumer.assignment());
        poll(AFTER_FAILURE);
        consumer.resume(consumer.assignment());
      }
    }
    read.clear();
    settled.forEach(consumer::seek);
  }

  /** How far each partition is that this reader has at the moment. */
  public List<PartitionProgress> progress() {
    return progress;
  }

  /** How many records were counted, by this reader or earlier. */
  public long counted() {
    return counted.sum();
  }

  /** How many records were left out, since they mean no increment or none that can be counted. */
  public long leftOut() {
    return leftOut.sum();
  }

  /** Ends {@link #run} once what was read counts. */
  @Override
  public void close() {
    stopped = true;
    consumer.wakeup();
  }

  /** Takes partitions over and gives them away. */
  private final class Partitions implements ConsumerRebalanceListener {

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
      try {
        settle();
      } catch (TallyringException failure) {
        logger.info("{}: the next reader reads again ({})", settings.topic(), failure.getMessage());
      }
      forget(partitions);
    }

    @Override
    public void onPartitionsLost(Collection<TopicPartition> partitions) {
      forget(partitions);
    }

    private void forget(Collection<TopicPartition> partitions) {
      partitions.forEach(read::remove);
      partitions.forEach(settled::remove);
      partitions.forEach(origins::remove);
    }

    /** Kafka's callbacks may not fail, or nobody knows from where on partitions are read. */
    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
      boolean placed = partitions.isEmpty();
      while (!placed && !stopped) {
        try {
          Map<TopicPartition, OffsetAndMetadata> places =
              consumer.committed(Set.copyOf(partitions));
          places.forEach(this::noteOrigin);
          settings.start().time().ifPresent(time -> seekToTime(partitions, places, time));
          placed = true;
        } catch (RetriableException unreachable) {
          logger.info("{}: looking for the first record again", settings.topic(), unreachable);
        }
      }
      warnOfGaps(partitions);
    }

    /**
     * A group that an earlier release has read for began where its settings say, as far as known.
     */
    private void noteOrigin(TopicPartition partition, @Nullable OffsetAndMetadata place) {
      if (place != null) {
        boolean fromBeginning = settings.start().equals(TopicStart.BEGINNING);
        origins.put(
            partition,
            Origin.of(place)
                .orElse(new Origin(Origin.UNKNOWN, fromBeginning ? 0 : place.offset())));
      }
    }

    private void seekToTime(
        Collection<TopicPartition> partitions,
        Map<TopicPartition, OffsetAndMetadata> places,
        Instant time) {
      Map<TopicPartition, Long> times = new HashMap<>();
      for (TopicPartition partition : partitions) {
        if (places.get(partition) == null) {
          times.put(partition, time.toEpochMilli());
        }
      }
      consumer
          .offsetsForTimes(times)
          .forEach(
              (partition, found) -> {
                if (found != null) {
                  consumer.seek(partition, found.offset());
                }
              });
    }

    private void warnOfGaps(Collection<TopicPartition> partitions) {
      try {
        consumer
            .beginningOffsets(partitions)
            .forEach(
                (partition, first) -> {
                  long position = consumer.position(partition);
                  if (position < first) {
                    logger.warn(
                        "{}: {} records were deleted before they were read",
                        partition,
                        first - position);
                  }
                });
      } catch (RetriableException unreachable) {
        logger.info(
            "{}: not known yet what was deleted ({})", settings.topic(), unreachable.toString());
      }
    }
  }
}
