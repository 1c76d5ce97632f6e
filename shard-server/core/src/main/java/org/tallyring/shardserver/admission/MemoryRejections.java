package org.tallyring.shardserver.admission;

import com.google.common.collect.Lists;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.internal.v1.AcceptedBatches;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.StateKind;
import org.tallyring.shardserver.engine.StateUsage;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.memory.StateMemory;
import org.tallyring.topology.name.KeyRules;
import org.tallyring.topology.window.Elapsed;

/** Rejects writes for lack of memory, explains why, and starts the expiry that can end it. */
final class MemoryRejections {

  private static final long INTERVAL_MILLIS = 1_000;

  /** The most bytes that a key and its day take in an entry. */
  private static final int ACTIVITY_BYTES = KeyRules.MAX_LENGTH + 16;

  private record Activity(long namespaceUid, String key, int day) {}

  private final RangeEngine engine;
  private final WritePipeline pipeline;
  private final StateMemory memory;

  // By namespace, the work that is done once per interval.
  private final Map<Long, String> consumers = new HashMap<>();
  private final Set<Long> advanced = new HashSet<>();
  private long intervalStartMillis = Elapsed.LONG_AGO;

  /** Keeps retries from filling the queue of a stalled journal. */
  private final Set<Activity> inFlight = new HashSet<>();

  MemoryRejections(RangeEngine engine, WritePipeline pipeline, StateMemory memory) {
    this.engine = engine;
    this.pipeline = pipeline;
    this.memory = memory;
  }

  Verdict reject(Candidate batch, boolean byQuota) {
    Verdict rejected =
        batch.respond(
            BatchResponses.noMemory(byQuota, explain(batch, byQuota)).setNotDuplicate(true));
    pipeline.advanceTime();
    return rejected;
  }

  Verdict rejectValid(Candidate batch, boolean byQuota) {
    keepKeysAlive(batch);
    advanceEventTime(batch);
    return reject(batch, byQuota);
  }

  Verdict rejectRows(Candidate batch, int[] rows, boolean byQuota) {
    keepKeysAlive(batch);
    if (rows.length == batch.columns.rows()) {
      advanceEventTime(batch);
    }
    Verdict rejected =
        batch.respond(BatchResponses.tooManyKeys(rows, byQuota, explain(batch, byQuota)));
    pipeline.advanceTime();
    return rejected;
  }

  /**
   * Journals the activity of a valid batch's keys, once per key and day. Event time advances while
   * their increments are rejected, so the key TTL would take them for idle.
   */
  private void keepKeysAlive(Candidate batch) {
    List<Activity> due = new ArrayList<>();
    engine
        .dryRun()
        .activeDays(batch.accepted(), batch.columns)
        .forEach((key, day) -> due.add(new Activity(batch.namespace.getUid(), key, day)));
    due.removeAll(inFlight);
    inFlight.addAll(due);
    int perEntry = Math.max(1, pipeline.maxBatchBytes() / ACTIVITY_BYTES);
    for (List<Activity> part : Lists.partition(due, perEntry)) {
      AcceptedBatch.Builder empty = withoutRows(batch, Long.MIN_VALUE, List.of());
      part.forEach(each -> empty.putActiveDays(each.key, each.day));
      // A failure ends the ownership term, and this object with it.
      var _ = enqueue(empty).thenRun(() -> part.forEach(inFlight::remove));
    }
  }

  /**
   * Journals the earliest event time of a valid batch, without its rows. Buckets, hits and idle
   * keys expire by event time, which would stand still while all writes are rejected. The clock is
   * no substitute: it would expire the data of an import or a lagging producer early.
   */
  private void advanceEventTime(Candidate batch) {
    long uid = batch.namespace.getUid();
    startIntervalIfDue(batch);
    // A definition that is not applied yet may retain more.
    if (engine.reads().definitionRevision(uid) < batch.inEffect.getRevision()
        || !advanced.add(uid)) {
      return;
    }
    BatchColumns columns = batch.columns;
    long earliest =
        columns.baseTimeMillis(batch.accepted())
            + IntStream.range(0, columns.rows())
                .mapToLong(columns::timeOffsetMillis)
                .min()
                .orElse(0);
    List<String> metrics =
        IntStream.range(0, columns.rows())
            .map(columns::metricIndex)
            .distinct()
            .mapToObj(columns::metric)
            .toList();
    var _ = enqueue(withoutRows(batch, Math.min(earliest, batch.nowMillis), metrics));
  }

  private static AcceptedBatch.Builder withoutRows(
      Candidate batch, long timeMillis, List<String> metrics) {
    RecordBatch.Builder empty =
        RecordBatch.newBuilder()
            .setNamespace(batch.columns.namespace())
            .setBaseTimeMillis(timeMillis)
            .addAllMetrics(metrics);
    return batch.accepted().toBuilder().clearSessionId().setBatch(empty.build().toByteString());
  }

  private CompletableFuture<Void> enqueue(AcceptedBatch.Builder empty) {
    return pipeline.enqueue(
        JournalEntry.newBuilder()
            .setBatches(AcceptedBatches.newBuilder().addBatches(empty))
            .build());
  }

  private void startIntervalIfDue(Candidate batch) {
    if (Elapsed.atLeast(INTERVAL_MILLIS, intervalStartMillis, batch.nowMillis)) {
      intervalStartMillis = batch.nowMillis;
      consumers.clear();
      advanced.clear();
    }
  }

  /** Never names another namespace, and names a metric only to a caller that may read it. */
  private String explain(Candidate batch, boolean byQuota) {
    long uid = batch.namespace.getUid();
    String name = batch.namespace.getName();
    boolean blind = batch.submission().batch().blind();
    if (!byQuota && (blind || !memory.isLargest(uid))) {
      return memory.fill();
    }
    startIntervalIfDue(batch);
    String consumer = blind ? "" : consumers.computeIfAbsent(uid, this::largestConsumer);
    return byQuota
        ? "namespace %s has reached its limit of %d bytes of heap%s. For more memory, raise max_memory"
            .formatted(name, batch.inEffect.getLimits().getMaxMemory(), consumer)
        : "%s. Namespace %s uses the most%s. For more memory, raise -Xmx or add shards"
            .formatted(memory.use(), name, consumer);
  }

  /** Keys are hashed, so this range stands for the others. */
  private String largestConsumer(long uid) {
    List<StateUsage> usage = engine.stats().usage(uid);
    boolean hasEventIds = usage.stream().anyMatch(each -> each.kind() == StateKind.EVENT_IDS);
    return usage.stream()
        .max(Comparator.comparingLong(StateUsage::heapBytes))
        .map(most ->
            ", mainly for "
                + most.kind().text()
                + (most.metric().isEmpty() ? "" : " of metric " + most.metric())
                + ". "
                + remedy(most, hasEventIds))
        .orElse("");
  }

  private static String remedy(StateUsage usage, boolean hasEventIds) {
    return switch (usage.kind()) {
      case KEYS ->
          "Delete keys, or set a key TTL"
              + (hasEventIds ? ". Their memory is free after the event id horizon" : "");
      case COUNTS, SKETCHES -> "Delete keys or the metric";
      case HITS -> "Retry when they have expired, or shorten the horizon";
      case LABELS -> "Delete the metric, and use labels with fewer values";
      case EVENT_IDS -> "Retry when they have been flushed";
      case REQUESTS -> "Retry when they have been flushed, or have expired after an hour";
      case SOURCE_POSITIONS -> "Delete the metrics that were imported";
      case RULES -> "Delete threshold rules";
    };
  }
}
