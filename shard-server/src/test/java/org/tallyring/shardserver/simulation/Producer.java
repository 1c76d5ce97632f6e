package org.tallyring.shardserver.simulation;

import static java.time.Duration.ofMillis;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Quota;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.proto.v1.RecordStreamResponse.Outcome;
import org.tallyring.proto.v1.Window;
import org.tallyring.shardserver.admission.Submission;
import org.tallyring.shardserver.engine.batch.ReceivedBatch;
import org.tallyring.shardserver.shard.Shard;

/** A producer session in one range. It retries its batch at any holder until it is acknowledged. */
final class Producer {
  static final String DUPLICATES = "retries recognized as duplicates";
  static final String RESENT = "batches deduplicated by event id";
  static final String REJECTIONS = "quota rejections";

  private static final Duration MAX_BACKOFF = ofMillis(400);

  final RangeHistory range;
  private final SimulatedCluster cluster;
  private final Timeline timeline;
  private final SimulatedThread thread;
  private final String session;
  private long sequence;
  private boolean busy;
  private @Nullable String nextShard;

  Producer(SimulatedCluster cluster, SimulatedThread thread, int number, RangeHistory range) {
    this.cluster = cluster;
    this.timeline = cluster.timeline;
    this.thread = thread;
    this.range = range;
    session = String.format(Locale.ROOT, "producer-%07d", number);
  }

  boolean isBusy() {
    return busy;
  }

  /** Directs the next attempt to a shard, so that a replaced owner does not notice it. */
  void sendNextTo(String shardId) {
    nextShard = shardId;
  }

  void increment(List<KeyHistory> keys, boolean withEventIds, Runnable acknowledged) {
    RecordBatch.Builder batch = batch(keys);
    if (withEventIds) {
      ByteBuffer ids = ByteBuffer.allocate(keys.size() * Long.BYTES);
      while (ids.hasRemaining()) {
        ids.putLong(timeline.random.nextLong());
        batch.addEventIdLengths(Long.BYTES);
      }
      batch.setEventIds(ByteString.copyFrom(ids.flip()));
    }
    start(
        batch,
        response -> {
          requireDuplicateRows(response, 0);
          keys.forEach(KeyHistory::acknowledged);
          if (withEventIds) {
            range.batchesWithIds.add(batch.build());
          }
          acknowledged.run();
        });
  }

  /** Sends acknowledged rows as a new batch, so only their event ids keep them from counting. */
  void resend(RecordBatch original) {
    start(
        original.toBuilder(),
        response -> {
          timeline.trace.count(RESENT);
          requireDuplicateRows(response, original.getKeyLengthsCount());
        });
  }

  private void requireDuplicateRows(RecordStreamResponse response, int expected) {
    timeline.trace.require(
        response.getOutcome() == Outcome.OUTCOME_DUPLICATE
            || response.getDuplicateRowsCount() == expected,
        "%s: batch %d of range %d has %d duplicate rows (expected: %d)",
        session,
        sequence,
        range.id,
        response.getDuplicateRowsCount(),
        expected);
  }

  void consumeQuota(KeyHistory key, long maximum) {
    start(
        batch(List.of(key))
            .addDeltas(0)
            .addValues(1)
            .addQuotas(Quota.newBuilder().setMaximum(maximum).setPer(Window.WINDOW_ALL))
            .addQuotaIndexes(1),
        response -> {
          boolean granted = response.getResults().getRejectedRowsCount() == 0;
          timeline.trace.count(granted ? "quota grants" : REJECTIONS);
          key.decided(granted, response.getResults().getCounts(0), maximum);
        });
  }

  private RecordBatch.Builder batch(List<KeyHistory> keys) {
    RecordBatch.Builder batch =
        RecordBatch.newBuilder()
            .setNamespace(SimulatedCluster.NAMESPACE.getName())
            .addMetrics(SimulatedCluster.METRIC)
            .setRangeId(range.id);
    StringBuilder names = new StringBuilder();
    for (KeyHistory key : keys) {
      key.sent();
      names.append(key.name);
      batch.addKeyLengths(key.name.length());
    }
    if (keys.stream().anyMatch(key -> key.isLate)) {
      batch.setBaseTimeMillis(timeline.millis());
      keys.forEach(key ->
          batch.addTimeOffsetsMillis(key.isLate ? KeyHistory.LATE_MILLIS - timeline.millis() : 0));
    }
    return batch.setKeys(ByteString.copyFromUtf8(names.toString()));
  }

  private void start(RecordBatch.Builder batch, Consumer<RecordStreamResponse> acknowledged) {
    busy = true;
    send(batch.setSequence(++sequence).build(), acknowledged);
  }

  private void send(RecordBatch batch, Consumer<RecordStreamResponse> acknowledged) {
    Runnable retry =
        () -> timeline.after(timeline.upTo(MAX_BACKOFF), () -> send(batch, acknowledged));
    List<SimulatedShard> holders = cluster.holders(range.id);
    if (holders.isEmpty()) {
      retry.run();
      return;
    }
    SimulatedShard holder = nextShard == null ? timeline.oneOf(holders) : cluster.shard(nextShard);
    nextShard = null;
    timeline.trace.observe(
        holder
            .call(thread, shard -> submit(shard, batch))
            .exceptionally(failure -> RecordStreamResponse.getDefaultInstance())
            .thenAccept(response -> {
              if (isAcknowledged(holder, response)) {
                busy = false;
                acknowledged.accept(response);
              } else {
                retry.run();
              }
            }));
  }

  private boolean isAcknowledged(SimulatedShard holder, RecordStreamResponse response) {
    Outcome outcome = response.getOutcome();
    timeline.trace.note(
        "%s: batch %d of range %d at %s: %s",
        session, sequence, range.id, holder.id, outcome.name());
    timeline.trace.require(
        !response.hasError()
            // A shard that has started among clocks that are behind.
            || (!timeline.clockErrors.isEmpty()
                && Errors.reasonOf(response.getError()) == ErrorReason.ERROR_REASON_BAD_EVENT_TIME)
            || response.getError().getCode() == Status.Code.UNAVAILABLE.value()
            || Errors.reasonOf(response.getError()) == ErrorReason.ERROR_REASON_OVERLOADED,
        "%s rejected batch %d of range %d: %s",
        holder.id,
        sequence,
        range.id,
        response.getError().getMessage());
    if (outcome == Outcome.OUTCOME_DUPLICATE) {
      timeline.trace.count(DUPLICATES);
    }
    return outcome == Outcome.OUTCOME_APPLIED || outcome == Outcome.OUTCOME_DUPLICATE;
  }

  private CompletableFuture<RecordStreamResponse> submit(Shard shard, RecordBatch batch) {
    CompletableFuture<RecordStreamResponse> response = new CompletableFuture<>();
    shard
        .ranges()
        .find(range.id)
        .ifPresentOrElse(
            owned ->
                owned.submit(
                    new Submission(
                        ByteString.copyFromUtf8(session),
                        ReceivedBatch.of(batch),
                        SimulatedCluster.NAMESPACE,
                        result -> {
                          if (result.getOutcome() == Outcome.OUTCOME_APPLIED) {
                            range.applied(owned.epoch());
                          }
                          response.complete(result);
                        })),
            () -> response.complete(RecordStreamResponse.getDefaultInstance()));
    return response;
  }
}
