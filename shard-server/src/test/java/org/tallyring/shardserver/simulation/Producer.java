package org.tallyring.shardserver.simulation;

import static java.time.Duration.ofMillis;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.tallyring.proto.v1.Quota;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.proto.v1.RecordStreamResponse.Outcome;
import org.tallyring.proto.v1.Window;
import org.tallyring.shardserver.admission.Submission;
import org.tallyring.shardserver.engine.batch.ReceivedBatch;
import org.tallyring.shardserver.server.Shard;

/** A producer session in one range. It retries its batch at any holder until it is acknowledged. */
final class Producer {
  static final String DUPLICATES = "retries recognized as duplicates";
  static final String REJECTIONS = "quota rejections";

  private static final Duration MAX_BACKOFF = ofMillis(400);

  final int rangeId;
  private final SimulatedCluster cluster;
  private final Timeline timeline;
  private final SimulatedThread thread;
  private final String session;
  private long sequence;
  private boolean busy;

  Producer(SimulatedCluster cluster, SimulatedThread thread, int number, int rangeId) {
    this.cluster = cluster;
    this.timeline = cluster.timeline;
    this.thread = thread;
    this.rangeId = rangeId;
    session = String.format(Locale.ROOT, "producer-%07d", number);
  }

  boolean isBusy() {
    return busy;
  }

  void increment(List<KeyHistory> keys, Runnable acknowledged) {
    send(
        batch(keys).build(),
        response -> {
          keys.forEach(KeyHistory::acknowledged);
          acknowledged.run();
        });
  }

  void consumeQuota(KeyHistory key, long maximum) {
    send(
        batch(List.of(key))
            .addDeltas(0)
            .addValues(1)
            .addQuotas(Quota.newBuilder().setMaximum(maximum).setPer(Window.WINDOW_ALL))
            .addQuotaIndexes(1)
            .build(),
        response -> {
          boolean granted = response.getResults().getRejectedRowsCount() == 0;
          timeline.trace.count(granted ? "quota grants" : REJECTIONS);
          key.decided(granted, response.getResults().getCounts(0), maximum);
        });
  }

  private RecordBatch.Builder batch(List<KeyHistory> keys) {
    busy = true;
    RecordBatch.Builder batch =
        RecordBatch.newBuilder()
            .setNamespace(SimulatedCluster.NAMESPACE.getName())
            .addMetrics(SimulatedCluster.METRIC)
            .setRangeId(rangeId)
            .setSequence(++sequence);
    StringBuilder names = new StringBuilder();
    for (KeyHistory key : keys) {
      key.sent();
      names.append(key.name);
      batch.addKeyLengths(key.name.length());
    }
    return batch.setKeys(ByteString.copyFromUtf8(names.toString()));
  }

  private void send(RecordBatch batch, Consumer<RecordStreamResponse> acknowledged) {
    Runnable retry =
        () -> timeline.after(timeline.upTo(MAX_BACKOFF), () -> send(batch, acknowledged));
    List<SimulatedShard> holders = cluster.holders(rangeId);
    if (holders.isEmpty()) {
      retry.run();
      return;
    }
    SimulatedShard holder = timeline.oneOf(holders);
    timeline.trace.observe(
        holder
            .call(thread, shard -> submit(shard, batch))
            .exceptionally(failure -> RecordStreamResponse.getDefaultInstance())
            .thenAccept(
                response -> {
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
        session, sequence, rangeId, holder.id, outcome.name());
    timeline.trace.require(
        !response.hasError() || response.getError().getCode() == Status.Code.UNAVAILABLE.value(),
        "%s rejected batch %d of range %d: %s",
        holder.id,
        sequence,
        rangeId,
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
        .find(rangeId)
        .ifPresentOrElse(
            range ->
                range.submit(
                    new Submission(
                        ByteString.copyFromUtf8(session),
                        ReceivedBatch.of(batch),
                        SimulatedCluster.NAMESPACE,
                        response::complete)),
            () -> response.complete(RecordStreamResponse.getDefaultInstance()));
    return response;
  }
}
