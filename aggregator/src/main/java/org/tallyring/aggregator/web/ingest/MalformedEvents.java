package org.tallyring.aggregator.web.ingest;

import com.google.rpc.Status;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.RowOutcome;

/** Adds the events that the aggregator could not parse to the shard's report of a request. */
final class MalformedEvents {

  private static final int MAX_MESSAGES = 100;

  private final RecordRequest request;
  private final SortedMap<Integer, Status> errors;

  MalformedEvents(RecordRequest request, SortedMap<Integer, Status> errors) {
    this.request = request;
    this.errors = errors;
  }

  /** Sends the request, unless every event is malformed. */
  CompletableFuture<RecordResponse> send(Supplier<CompletableFuture<RecordResponse>> call) {
    if (errors.isEmpty()) {
      return call.get();
    }
    RecordResponse unsent = RecordResponse.getDefaultInstance();
    if (errors.size() == request.getIncrementsCount()) {
      return CompletableFuture.completedFuture(addTo(unsent));
    }
    // Unless the request is partial, it fails even if no shard responds.
    return (request.getPartial() ? call.get() : call.get().exceptionally(failure -> unsent))
        .thenApply(this::addTo);
  }

  private RecordResponse addTo(RecordResponse response) {
    RecordResponse.Builder merged =
        response.toBuilder().clearOutcomes().clearReasons().clearFailures();
    Status first = Objects.requireNonNull(errors.get(errors.firstKey()));
    for (int row = 0; row < request.getIncrementsCount(); row++) {
      Status error = errors.get(row);
      if (error != null) {
        ErrorReason reason = Errors.reasonOf(error);
        merged.addOutcomes(RowOutcome.ROW_OUTCOME_REJECTED).addReasons(reason);
        if (merged.getFailuresCount() < MAX_MESSAGES) {
          merged.addFailuresBuilder().setRow(row).setReason(reason).setMessage(error.getMessage());
        }
      } else if (request.getPartial() || isDecided(response, row)) {
        merged.addOutcomes(response.getOutcomes(row)).addReasons(response.getReasons(row));
      } else {
        merged.addOutcomes(RowOutcome.ROW_OUTCOME_LEFT_OUT).addReasons(Errors.reasonOf(first));
      }
    }
    response.getFailuresList().stream()
        .filter(failure -> !errors.containsKey(failure.getRow()))
        .filter(failure -> request.getPartial() || isDecided(response, failure.getRow()))
        .forEach(merged::addFailures);
    if (!request.getPartial()) {
      merged.setError(first);
    }
    List<RowOutcome> outcomes = merged.getOutcomesList();
    return merged
        .setApplied(Collections.frequency(outcomes, RowOutcome.ROW_OUTCOME_APPLIED))
        .setRejected(Collections.frequency(outcomes, RowOutcome.ROW_OUTCOME_REJECTED))
        .setLeftOut(Collections.frequency(outcomes, RowOutcome.ROW_OUTCOME_LEFT_OUT))
        .setInDoubt(Collections.frequency(outcomes, RowOutcome.ROW_OUTCOME_IN_DOUBT))
        .build();
  }

  /** A row has counted if an earlier attempt of the request was partial. */
  private static boolean isDecided(RecordResponse response, int row) {
    return row < response.getOutcomesCount()
        && response.getOutcomes(row) != RowOutcome.ROW_OUTCOME_LEFT_OUT;
  }
}
