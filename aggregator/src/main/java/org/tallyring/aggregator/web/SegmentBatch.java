package org.tallyring.aggregator.web;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.rpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.RowFailure;
import org.tallyring.proto.v1.RowOutcome;

/**
 * Records the valid events of a Segment batch and rejects the others one by one. An SDK batches
 * unrelated events and drops all of them after a 4xx, so one invalid event must not fail the
 * request.
 */
final class SegmentBatch {

  private static final int MAX_FAILURE_MESSAGES = 100;

  /**
   * Few rounds suffice, because validation and each range check report all invalid rows at once.
   */
  private static final int MAX_ROUNDS = 5;

  private final RecordRequest template;
  private final Function<RecordRequest, CompletableFuture<RecordResponse>> send;
  private final Map<Integer, Increment> pending = new TreeMap<>();
  private final Map<Integer, RowFailure> outcomes = new TreeMap<>();
  private @Nullable Status firstRejection;

  private SegmentBatch(
      String namespace, Function<RecordRequest, CompletableFuture<RecordResponse>> send) {
    template = EventsDocument.emptyRequest(namespace).build();
    this.send = send;
  }

  /**
   * The response has an error only if no event was valid, or a valid one may not have been counted.
   */
  static CompletableFuture<RecordResponse> record(
      String namespace,
      SentEvents sent,
      Function<RecordRequest, CompletableFuture<RecordResponse>> send) {
    SegmentBatch batch = new SegmentBatch(namespace, send);
    List<JsonNode> events = sent.events().objects();
    for (int row = 0; row < events.size(); row++) {
      try {
        String at = sent.events().alone() ? "" : "[" + sent.indexes().get(row) + "]";
        batch.pending.put(row, EventsDocument.event(at, events.get(row), false));
      } catch (StatusRuntimeException invalid) {
        Status error = Errors.toProto(invalid);
        batch.noteRejection(error);
        batch.settle(
            row, RowOutcome.ROW_OUTCOME_REJECTED, Errors.reasonOf(error), error.getMessage());
      }
    }
    return batch.sendPending(1);
  }

  private CompletableFuture<RecordResponse> sendPending(int round) {
    if (pending.isEmpty()) {
      return CompletableFuture.completedFuture(response(null));
    }
    return send.apply(template.toBuilder().addAllIncrements(pending.values()).build())
        .thenCompose(
            response -> {
              boolean retry =
                  response.getRejected() > 0 && response.getInDoubt() == 0 && round < MAX_ROUNDS;
              settle(response, retry);
              if (retry) {
                noteRejection(response.getError());
                return sendPending(round + 1);
              }
              return CompletableFuture.completedFuture(
                  response(response.hasError() ? response.getError() : null));
            });
  }

  /** Records the outcomes. Skipped rows stay pending if they will be retried. */
  private void settle(RecordResponse response, boolean retry) {
    Map<Integer, String> messages =
        response.getFailuresList().stream()
            .collect(Collectors.toMap(RowFailure::getRow, RowFailure::getMessage));
    List<Integer> rows = new ArrayList<>(pending.keySet());
    for (int i = 0; i < rows.size(); i++) {
      RowOutcome outcome = response.getOutcomes(i);
      if (!retry || outcome != RowOutcome.ROW_OUTCOME_LEFT_OUT) {
        ErrorReason reason =
            response.hasError() ? response.getReasons(i) : ErrorReason.ERROR_REASON_UNSPECIFIED;
        // The shard's row index refers to this round, not to the sender's batch.
        String message = messages.getOrDefault(i, "").replace("increments[" + i + "].", "");
        settle(rows.get(i), outcome, reason, message);
      }
    }
  }

  private void settle(int row, RowOutcome outcome, ErrorReason reason, String message) {
    pending.remove(row);
    outcomes.put(
        row,
        RowFailure.newBuilder()
            .setRow(row)
            .setOutcome(outcome)
            .setReason(reason)
            .setMessage(message)
            .build());
  }

  private void noteRejection(Status error) {
    if (firstRejection == null) {
      firstRejection = error;
    }
  }

  private RecordResponse response(@Nullable Status failure) {
    RecordResponse.Builder response =
        RecordResponse.newBuilder()
            .setApplied(countOf(RowOutcome.ROW_OUTCOME_APPLIED))
            .setDuplicate(countOf(RowOutcome.ROW_OUTCOME_DUPLICATE))
            .setRejected(countOf(RowOutcome.ROW_OUTCOME_REJECTED))
            .setLeftOut(countOf(RowOutcome.ROW_OUTCOME_LEFT_OUT))
            .setInDoubt(countOf(RowOutcome.ROW_OUTCOME_IN_DOUBT));
    outcomes
        .values()
        .forEach(row -> response.addOutcomes(row.getOutcome()).addReasons(row.getReason()));
    outcomes.values().stream()
        .filter(row -> !row.getMessage().isEmpty())
        .limit(MAX_FAILURE_MESSAGES)
        .forEach(response::addFailures);
    Status error = response.getRejected() == outcomes.size() ? firstRejection : failure;
    return error == null ? response.build() : response.setError(error).build();
  }

  private int countOf(RowOutcome outcome) {
    return (int) outcomes.values().stream().filter(row -> row.getOutcome() == outcome).count();
  }
}
