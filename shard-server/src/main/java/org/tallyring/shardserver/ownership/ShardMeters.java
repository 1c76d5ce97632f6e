package org.tallyring.shardserver.ownership;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.proto.v1.RecordStreamResponse.Outcome;
import org.tallyring.shardserver.engine.batch.ReceivedBatch;
import org.tallyring.shardserver.engine.event.EventPage;

/**
 * What operators see of a shard. Several shards may share a registry: each meter has the shard's id
 * as a tag. No meter has a key as a tag. Thread-safe.
 *
 * <p>Counters say what this process did, gauges what it holds.
 */
public final class ShardMeters {

  /** In these a range can be seen; of the others it is let go at once. */
  private static final List<RangeState> STATES =
      List.of(
          RangeState.FOLLOWING, RangeState.RECOVERING, RangeState.SERVING, RangeState.HANDING_OFF);

  /** What can become of a batch. */
  private static final Set<Outcome> OUTCOMES =
      EnumSet.of(
          Outcome.OUTCOME_APPLIED,
          Outcome.OUTCOME_DUPLICATE,
          Outcome.OUTCOME_REFUSED,
          Outcome.OUTCOME_IN_DOUBT);

  /** Upper bounds of the histograms of appends, batches and hand-offs. */
  private static final Duration[] APPEND_BOUNDS =
      Stream.of(1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 5000)
          .map(Duration::ofMillis)
          .toArray(Duration[]::new);

  private final MeterRegistry registry;
  private final Tags shard;
  private final Counter applied;
  private final Counter duplicate;
  private final Counter inDoubt;
  private final Counter lostRanges;
  private final Counter missedEvents;
  private final Counter mismatches;
  private final Map<Outcome, Timer> records = new EnumMap<>(Outcome.class);
  private final Timer appends;
  private final Timer handOffs;
  private final Timer storedSnapshots;
  private final Timer failedSnapshots;
  private final MetricMeters metrics;
  private final LimitMeters limits;

  /** Registers the meters of a shard. */
  public ShardMeters(MeterRegistry registry, String shardId) {
    this.registry = registry;
    shard = Tags.of("shard", shardId);
    applied = counter("tallyring.increments", "Increments applied", Tags.empty());
    duplicate =
        counter(
            "tallyring.duplicate.increments",
            "Duplicate increments that were not counted again",
            Tags.empty());
    inDoubt =
        counter(
            "tallyring.in.doubt.increments",
            "Increments in flight when their range was lost",
            Tags.empty());
    lostRanges =
        counter(
            "tallyring.lost.ranges",
            "Ranges that the shard lost or failed to take over",
            Tags.empty());
    missedEvents =
        counter("tallyring.missed.events", "Events reported to watchers as missed", Tags.empty());
    mismatches =
        counter(
            "tallyring.verify.mismatch",
            "Mismatches between range state and journal found by verification",
            Tags.empty());
    for (Outcome outcome : OUTCOMES) {
      records.put(outcome, records(outcome));
    }
    appends =
        Timer.builder("tallyring.journal.append.duration")
            .description(
                "Journal append latency, until the ack quorum has the entry on stable storage")
            .tags(shard)
            .serviceLevelObjectives(APPEND_BOUNDS)
            .register(registry);
    handOffs =
        Timer.builder("tallyring.handoff.pause")
            .description("Time that a range was unavailable during a hand-off to this shard")
            .tags(shard)
            .serviceLevelObjectives(APPEND_BOUNDS)
            .register(registry);
    storedSnapshots = snapshots("stored");
    failedSnapshots = snapshots("failed");
    metrics = new MetricMeters(registry, shard);
    limits = new LimitMeters(registry, shard);
  }

  private Counter counter(String name, String description, Tags tags) {
    return Counter.builder(name).description(description).tags(shard.and(tags)).register(registry);
  }

  private Timer records(Outcome outcome) {
    return Timer.builder("tallyring.record.duration")
        .description("Write latency, from the arrival of a batch to its response")
        .tags(
            shard.and(
                "outcome", outcome.name().substring("OUTCOME_".length()).toLowerCase(Locale.ROOT)))
        .serviceLevelObjectives(APPEND_BOUNDS)
        .register(registry);
  }

  private Timer snapshots(String outcome) {
    return Timer.builder("tallyring.snapshot.duration")
        .description("Time to store a snapshot of a range")
        .tags(shard.and("outcome", outcome))
        .register(registry);
  }

  /** Shows how many ranges are in each state. */
  void ranges(ToIntFunction<RangeState> inState) {
    for (RangeState state : STATES) {
      Gauge.builder("tallyring.ranges", () -> inState.applyAsInt(state))
          .description("Ranges on this shard, by state")
          .tags(shard.and("state", state.name().toLowerCase(Locale.ROOT)))
          .register(registry);
    }
  }

  /** A submission whose answer is counted before it is heard. */
  Submission counting(Submission submission) {
    Timer.Sample begun = begin();
    return new Submission(
        submission.sessionId(),
        submission.batch(),
        submission.namespace(),
        answer -> {
          answered(submission.batch(), answer);
          begun.stop(Objects.requireNonNull(records.get(answer.getOutcome())));
          submission.reply().accept(answer);
        });
  }

  private void answered(ReceivedBatch batch, RecordStreamResponse answer) {
    long increments = batch.increments();
    switch (answer.getOutcome()) {
      case OUTCOME_APPLIED -> {
        applied.increment(increments - answer.getDuplicateRowsCount());
        duplicate.increment(answer.getDuplicateRowsCount());
      }
      case OUTCOME_DUPLICATE -> duplicate.increment(increments);
      case OUTCOME_IN_DOUBT -> inDoubt.increment(increments);
      default -> {
        counter(
                "tallyring.refused.increments",
                "Increments in rejected batches",
                Tags.of("reason", reason(answer)))
            .increment(increments);
        limits.refused(batch.namespace(), increments, answer);
      }
    }
  }

  /**
   * The reason in the answer, but for what each move of a range brings with it: a producer that is
   * in order would otherwise look like one that is not.
   */
  private static String reason(RecordStreamResponse answer) {
    return BatchResponses.isAfterMove(answer)
        ? "RANGE_MOVED"
        : Errors.reasonOf(answer.getError()).name().substring("ERROR_REASON_".length());
  }

  /** Those of what metrics count and hold. */
  MetricMeters metrics() {
    return metrics;
  }

  /** Those of the limits of namespaces. */
  LimitMeters limits() {
    return limits;
  }

  /** Begins to time something. */
  Timer.Sample begin() {
    return Timer.start(registry);
  }

  /** An entry is durable. */
  void appended(Timer.Sample since) {
    since.stop(appends);
  }

  /** The time that {@link #handedOff} counts from. */
  long nanos() {
    return registry.config().clock().monotonicTime();
  }

  /**
   * A range that was handed off is served again; returns for how many milliseconds it was not.
   *
   * @param stoppedMillis for how long it was not when the owner before said so
   * @param saidNanos when that was
   */
  long handedOff(long stoppedMillis, long saidNanos) {
    long millis = stoppedMillis + TimeUnit.NANOSECONDS.toMillis(nanos() - saidNanos);
    handOffs.record(millis, TimeUnit.MILLISECONDS);
    return millis;
  }

  /** A snapshot is stored, or is not. */
  void snapshotted(Timer.Sample since, boolean stored) {
    since.stop(stored ? storedSnapshots : failedSnapshots);
  }

  /** A range was lost, or could not be opened. */
  void lost() {
    lostRanges.increment();
  }

  /** A verification found so many differences. */
  void mismatches(long count) {
    mismatches.increment(count);
  }

  /** A watcher is handed a page. */
  void handedOver(EventPage page) {
    missedEvents.increment(page.missed() + page.missedHits());
  }
}
