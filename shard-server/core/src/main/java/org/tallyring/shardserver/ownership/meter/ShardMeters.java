package org.tallyring.shardserver.ownership.meter;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.time.Duration;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NodeStatus;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.proto.v1.RecordStreamResponse.Outcome;
import org.tallyring.shardserver.admission.BatchResponses;
import org.tallyring.shardserver.admission.Submission;
import org.tallyring.shardserver.engine.batch.ReceivedBatch;
import org.tallyring.shardserver.engine.event.EventPage;

/**
 * The meters of a shard. Each is tagged with the shard's id, so shards may share a registry. Keys
 * are never used as tags. Thread-safe.
 *
 * <p>Counters report this process's activity, and gauges its current state.
 */
public final class ShardMeters {

  /** The observable states. A range in any other state is dropped at once. */
  private static final List<RangeState> STATES =
      List.of(
          RangeState.FOLLOWING, RangeState.RECOVERING, RangeState.SERVING, RangeState.HANDING_OFF);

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

  private static final String REJECTED = "tallyring.refused.increments";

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
  private final LimitMeters limits = new LimitMeters();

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
    metrics = new MetricMeters(shardId, limits);
    if (registry instanceof PrometheusMeterRegistry prometheus) {
      prometheus.getPrometheusRegistry().register(metrics);
    }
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

  /** Registers a gauge of the number of ranges per state. */
  public void ranges(ToIntFunction<RangeState> inState) {
    for (RangeState state : STATES) {
      Gauge.builder("tallyring.ranges", () -> inState.applyAsInt(state))
          .description("Ranges on this shard, by state")
          .tags(shard.and("state", state.name().toLowerCase(Locale.ROOT)))
          .register(registry);
    }
  }

  /** Registers the gauges of standbys. */
  public void standbys(Supplier<Number> ready, Supplier<Number> pending, Supplier<Number> bytes) {
    Map.of("ready", ready, "pending", pending)
        .forEach((state, count) ->
            Gauge.builder("tallyring.standby.ranges", count)
                .description("Ranges of other shards that this shard is a standby for, by state")
                .tags(shard.and("state", state))
                .register(registry));
    Gauge.builder("tallyring.standby.bytes", bytes)
        .description("Heap used by the state of standbys")
        .tags(shard)
        .register(registry);
  }

  /** Wraps a submission so that its response is recorded before it is sent. */
  public Submission counting(Submission submission) {
    Timer.Sample started = begin();
    return submission.replyingTo(response -> {
      countResponse(submission.batch(), response);
      started.stop(Objects.requireNonNull(records.get(response.getOutcome())));
      submission.reply().accept(response);
    });
  }

  private void countResponse(ReceivedBatch batch, RecordStreamResponse response) {
    long increments = batch.increments();
    switch (response.getOutcome()) {
      case OUTCOME_APPLIED -> {
        int aboveMaximum = response.getResults().getRejectedRowsCount();
        limits.aboveMaximum(batch.namespace(), aboveMaximum);
        applied.increment(increments - response.getDuplicateRowsCount() - aboveMaximum);
        duplicate.increment(response.getDuplicateRowsCount());
      }
      case OUTCOME_DUPLICATE -> duplicate.increment(increments);
      case OUTCOME_IN_DOUBT -> inDoubt.increment(increments);
      default -> {
        // The valid rows of a batch are sent again.
        response.getInvalidRowReasonsList().forEach(reason -> rejected(reason, 1));
        if (response.getInvalidRowReasonsCount() == 0) {
          rejected(reason(response), increments);
        }
        limits.refused(batch.namespace(), increments, response);
      }
    }
  }

  /**
   * Counts increments that are rejected. Those that reach a range are counted by {@link #counting}.
   */
  public void rejected(ErrorReason reason, long increments) {
    rejected(tag(reason), increments);
  }

  private void rejected(String reason, long increments) {
    if (increments > 0) {
      counter(REJECTED, "Rejected increments", Tags.of("reason", reason))
          .increment((double) increments);
    }
  }

  private static String tag(ErrorReason reason) {
    return reason.name().replace("ERROR_REASON_", "");
  }

  /**
   * The reason tag. Rejections that every range move causes get their own, so that a correct
   * producer does not look faulty.
   */
  private static String reason(RecordStreamResponse response) {
    return BatchResponses.isAfterMove(response)
        ? "RANGE_MOVED"
        : tag(Errors.reasonOf(response.getError()));
  }

  /** The totals from which a status client derives the write rate and latency. */
  public NodeStatus.Builder writes() {
    return NodeStatus.newBuilder()
        .setIncrements((long) applied.count())
        .setBatches(records.values().stream().mapToLong(Timer::count).sum())
        .setBatchMicros(
            (long)
                records.values().stream()
                    .mapToDouble(timer -> timer.totalTime(TimeUnit.MICROSECONDS))
                    .sum());
  }

  /** The rejected increments, by reason. */
  public Map<String, Long> rejections() {
    Map<String, Long> byReason = new TreeMap<>();
    for (Counter counter : registry.find(REJECTED).tags(shard).counters()) {
      byReason.put(counter.getId().getTag("reason"), (long) counter.count());
    }
    return byReason;
  }

  public MetricMeters metrics() {
    return metrics;
  }

  public Timer.Sample begin() {
    return Timer.start(registry);
  }

  /** Records the latency of a durable append. */
  public void appended(Timer.Sample since) {
    since.stop(appends);
  }

  /** The time that {@link #handedOff} counts from. */
  public long nanos() {
    return registry.config().clock().monotonicTime();
  }

  /**
   * Records how long a handed-off range was unavailable, and returns that in milliseconds.
   *
   * @param stoppedMillis the unavailability that the previous owner reported
   * @param reportedNanos when it reported that
   */
  public long handedOff(long stoppedMillis, long reportedNanos) {
    long millis = stoppedMillis + TimeUnit.NANOSECONDS.toMillis(nanos() - reportedNanos);
    handOffs.record(millis, TimeUnit.MILLISECONDS);
    return millis;
  }

  /** Records the duration of a stored or failed snapshot. */
  public void snapshotted(Timer.Sample since, boolean stored) {
    since.stop(stored ? storedSnapshots : failedSnapshots);
  }

  /** Counts a range that was lost or could not be opened. */
  public void lost() {
    lostRanges.increment();
  }

  public void mismatches(long count) {
    mismatches.increment(count);
  }

  /** Counts the missed events of a page delivered to a watcher. */
  public void handedOver(EventPage page) {
    missedEvents.increment(page.missed() + page.missedHits());
  }
}
