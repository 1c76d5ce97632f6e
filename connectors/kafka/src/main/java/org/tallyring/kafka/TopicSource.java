package org.tallyring.kafka;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.client.Increment;
import org.tallyring.client.RecordTotals;
import org.tallyring.client.SourceRecorder;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TallyringException;
import org.tallyring.proto.v1.ErrorReason;

/**
 * The cluster's side of a topic: a {@link SourceRecorder} that is opened on demand, because the
 * first record may create the namespace. Only the totals may be read by other threads.
 */
final class TopicSource {

  private static final Logger logger = LoggerFactory.getLogger(TopicSource.class);

  private record State(@Nullable SourceRecorder recorder, long applied, long duplicate) {}

  private final TallyringClient client;
  private final String topic;
  private final boolean assignedTimes;
  private final Set<String> warnedMetrics = new HashSet<>();
  private final @Nullable String metric;
  private String topicId;

  /** The open recorder, and the totals of those that were closed. */
  private volatile State state = new State(null, 0, 0);

  TopicSource(TallyringClient client, String topic, String topicId, ReaderOptions options) {
    this.client = client;
    this.topic = topic;
    this.topicId = topicId;
    assignedTimes = options.assignedTimes();
    metric = options.metric();
  }

  String topicId() {
    return topicId;
  }

  /** Switches to a recreated topic, which is a different source. */
  void switchTo(String otherTopicId) {
    close();
    topicId = otherTopicId;
  }

  boolean isOpen() {
    return state.recorder != null;
  }

  SourceRecorder recorder() {
    SourceRecorder open = state.recorder;
    if (open == null) {
      String name = topic + "/" + topicId;
      open = assignedTimes ? client.sourceWithAssignedTimes(name) : client.source(name);
      state = new State(open, state.applied, state.duplicate);
    }
    return open;
  }

  /**
   * Opens the recorder unless the namespace is yet to be created, and returns whether it is open.
   */
  boolean tryOpen() {
    try {
      recorder();
      return true;
    } catch (TallyringException failure) {
      if (failure.reason() != ErrorReason.ERROR_REASON_NAMESPACE_NOT_FOUND) {
        throw failure;
      }
      return false;
    }
  }

  /** Whether the namespace has counted the metric from the topic; any metric if it is null. */
  boolean hasCounted() {
    return tryOpen()
        && (metric == null ? !recorder().parts().isEmpty() : recorder().hasCounted(metric));
  }

  /** Queries the offset after the highest counted record, by partition. */
  Map<Integer, Long> ends() {
    Map<Integer, Long> ends = new HashMap<>();
    for (var part : recorder().highestPositions(metric).entrySet()) {
      ends.merge(Integer.valueOf(part.getKey().split("\\+", 2)[0]), part.getValue() + 1, Math::max);
    }
    return ends;
  }

  /**
   * Whether the deletion of a metric can have lowered a partition's end to this offset.
   *
   * @param periodic whether the check is one of many, and so may see a deletion in only some ranges
   */
  boolean isExplainedByDeletion(long end, boolean periodic) {
    return (metric == null || end == 0 || periodic) && recorder().wasDeleted(metric);
  }

  /** Queries the parts that the cluster knows now. */
  Collection<String> parts() {
    var _ = recorder().countedUpTo("0");
    return recorder().parts();
  }

  /**
   * Records an increment. Returns false if it is invalid, which is logged.
   *
   * @param ordinal 0 if it is the only increment of its record
   */
  boolean record(String part, long offset, int ordinal, Increment increment) {
    SourceRecorder open = recorder();
    if (open.isCoveredBySharedPosition(part, offset, increment.metric())
        && warnedMetrics.add(increment.metric())) {
      logger.warn("{}: {}", topic, SourceRecorder.sharedPositionsWarning(increment.metric()));
    }
    try {
      if (ordinal == 0) {
        open.record(part, offset, increment);
      } else {
        open.record(part, offset, ordinal, increment);
      }
      return true;
    } catch (TallyringException failure) {
      if (open.failure().isPresent()
          || failure.isRetryable()
          || failure.isInDoubt()
          || failure.reason() == ErrorReason.ERROR_REASON_UPGRADE_REQUIRED) {
        throw failure;
      }
      logger.warn("{}-{} at offset {}: skipped, {}", topic, part, offset, failure.getMessage());
      return false;
    }
  }

  /** Waits until everything recorded is counted. */
  void flush() {
    if (isOpen()) {
      recorder().flush();
    }
  }

  long counted() {
    State now = state;
    return now.applied
        + now.duplicate
        + total(now, totals -> totals.applied() + totals.duplicate());
  }

  long duplicates() {
    State now = state;
    return now.duplicate + total(now, RecordTotals::duplicate);
  }

  private static long total(State state, ToLongFunction<RecordTotals> field) {
    return state.recorder == null ? 0 : field.applyAsLong(state.recorder.totals());
  }

  void close() {
    State last = state;
    if (last.recorder != null) {
      last.recorder.close();
      state =
          new State(
              null,
              last.applied + total(last, RecordTotals::applied),
              last.duplicate + total(last, RecordTotals::duplicate));
    }
  }
}
