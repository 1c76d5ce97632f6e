package org.tallyring.shardserver.write;

import com.google.protobuf.Any;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.BadRequest;
import com.google.rpc.BadRequest.FieldViolation;
import com.google.rpc.Status;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.RequestContext;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.proto.v1.RecordStreamResponse.Outcome;
import org.tallyring.proto.v1.RowOutcome;
import org.tallyring.proto.v1.RowResults;
import org.tallyring.shardserver.admission.BatchResponses;
import org.tallyring.shardserver.write.RowBatches.RangeBatch;

/**
 * The final result of one part of a request, and its mapping to row outcomes.
 *
 * @param response the response to the last attempt
 * @param wasInDoubt whether an earlier attempt of the same call ended in doubt
 * @param sent false if the part was skipped because the range's previous part did not count, which
 *     would leave a gap in the sequence; the response is then that of the previous part
 */
record PartResult(RecordStreamResponse response, boolean wasInDoubt, boolean sent) {

  /** The result of a part that was sent. */
  static PartResult of(RangeBatch part, RecordStreamResponse response, boolean wasInDoubt) {
    if (response.getInvalidRowsCount() == 0) {
      return new PartResult(response, wasInDoubt, true);
    }
    Status error = response.getError();
    String message =
        RangeBatch.inRequest(
            error.getMessage(), response.getInvalidRows(0), part.invalidIncrement(response, 0));
    return new PartResult(
        response.toBuilder().setError(error.toBuilder().setMessage(message)).build(),
        wasInDoubt,
        true);
  }

  /** The result of a part whose outcome is unknown. */
  static PartResult unknown(Throwable failure) {
    return new PartResult(
        RecordStreamResponse.newBuilder()
            .setOutcome(Outcome.OUTCOME_IN_DOUBT)
            .setError(Errors.toProto(failure))
            .build(),
        false,
        true);
  }

  /** Whether the part was applied, by this attempt or an earlier one. */
  boolean counts() {
    return sent
        && (response.getOutcome() == Outcome.OUTCOME_APPLIED
            || response.getOutcome() == Outcome.OUTCOME_DUPLICATE);
  }

  /**
   * Whether an earlier attempt used this sequence for the range's other part. Their order depends
   * on which increments add nothing.
   */
  boolean countedOtherThan(RangeBatch part) {
    RequestContext context = RequestContexts.of(response);
    return counts() && context.hasTimed() && context.getTimed() != part.part().timed();
  }

  /** For a batch without rows, whether the range has no outcome of an earlier attempt. */
  boolean foundNothing() {
    return response.hasError()
        && response.getInvalidRowsCount() == 0
        && Errors.reasonOf(response.getError()) == ErrorReason.ERROR_REASON_BAD_SIZE;
  }

  /** The result of the range's next part, which is skipped because this one did not count. */
  PartResult skipNext() {
    return new PartResult(response, wasInDoubt, false);
  }

  /** Records the outcome of each of the part's increments. */
  void writeTo(RangeBatch part, RecordCall call) {
    RecordRequest request = call.request();
    RowOutcomes outcomes = call.outcomes();
    List<Integer> rows = part.increments();
    if (!sent) {
      if (response.getInvalidRowsCount() > 0) {
        skip(rows, request, outcomes);
      } else if (Errors.reasonOf(response.getError())
          == ErrorReason.ERROR_REASON_REQUEST_ID_CONFLICT) {
        outcomes.settle(rows, RowOutcome.ROW_OUTCOME_REJECTED, response.getError());
      } else {
        outcomes.settle(
            rows,
            hasNotCounted() ? RowOutcome.ROW_OUTCOME_LEFT_OUT : notRecorded(request),
            response.getError());
      }
      return;
    }
    switch (response.getOutcome()) {
      case OUTCOME_APPLIED, OUTCOME_DUPLICATE -> writeCounted(part, call);
      case OUTCOME_REFUSED -> writeRejection(part, call);
      default -> {
        outcomes.fail(response.getError());
        outcomes.settle(rows, RowOutcome.ROW_OUTCOME_IN_DOUBT, response.getError());
      }
    }
  }

  private void writeCounted(RangeBatch part, RecordCall call) {
    RowOutcomes outcomes = call.outcomes();
    RowResults results = response.getResults();
    boolean duplicate = response.getOutcome() == Outcome.OUTCOME_DUPLICATE;
    Conversion conversion = call.conversion();
    RecordRequest received = conversion.received();
    List<Integer> rows = part.rows();
    if (duplicate && results.getCountsCount() > 0) {
      conversion = RequestContexts.original(call, part.increments(), RequestContexts.of(response));
      rows = conversion.rows(part.increments());
    }
    List<Integer> limited = new ArrayList<>(rows);
    limited.removeIf(row -> !received.getIncrements(row).hasLimited());
    // Before format 6, the results may be those of other rows, or of a quota in an unknown scale.
    boolean hasCounts =
        !rows.isEmpty()
            && results.getCountsCount() == rows.size()
            && Collections.disjoint(conversion.failures().keySet(), limited);
    if (!hasCounts && !limited.isEmpty()) {
      unknown(
              Errors.of(
                  io.grpc.Status.Code.ABORTED,
                  ErrorReason.ERROR_REASON_IN_DOUBT,
                  "the range no longer has the outcome of this request's quotas"))
          .writeTo(part, call);
      return;
    }
    // After an attempt in doubt, that attempt is the one that was applied.
    for (int index : part.increments()) {
      outcomes.count(index, duplicate && !wasInDoubt);
    }
    for (int row : duplicate ? results.getDuplicateRowsList() : response.getDuplicateRowsList()) {
      if (row < rows.size()) {
        outcomes.count(rows.get(row), true);
      }
    }
    if (hasCounts) {
      new RowCounts(conversion.request(), conversion.namespace(), outcomes).write(rows, results);
    }
  }

  private void writeRejection(RangeBatch part, RecordCall call) {
    RecordRequest request = call.request();
    RowOutcomes outcomes = call.outcomes();
    Status error = response.getError();
    if (response.getInvalidRowsCount() == 0) {
      outcomes.fail(error);
      if (wasInDoubt && Errors.reasonOf(error) == ErrorReason.ERROR_REASON_DISK_FULL) {
        // Clients take that reason on a row as proof that this call has not counted it.
        outcomes.settle(
            part.increments(),
            RowOutcome.ROW_OUTCOME_IN_DOUBT,
            BatchResponses.inDoubt("an earlier attempt may have counted").getError());
      }
      outcomes.settle(
          part.increments(),
          hasNotCounted() ? RowOutcome.ROW_OUTCOME_LEFT_OUT : outcomeOfRejection(error, request),
          error);
      return;
    }
    if (!request.getPartial() && response.getInvalidIncrementsCount() > 0) {
      // Only the final rejection of a partial request names increments.
      outcomes.notePartialAttempt();
    }
    if (!request.getPartial()) {
      outcomes.fail(
          Errors.toProto(
              Errors.of(
                  io.grpc.Status.fromCodeValue(error.getCode()).getCode(),
                  Errors.reasonOf(error),
                  error.getMessage())));
    }
    Map<Integer, String> messages = messages(error);
    RequestContext context = RequestContexts.of(response);
    for (int i = 0; i < response.getInvalidRowsCount(); i++) {
      int row = response.getInvalidRows(i);
      ErrorReason reason =
          i < response.getInvalidRowReasonsCount()
              ? response.getInvalidRowReasons(i)
              : Errors.reasonOf(error);
      int increment = part.invalidIncrement(response, i);
      String message = messages.get(row);
      // The range saw only a placeholder for an increment that could not be converted.
      Status failure = call.conversion().failures().get(increment);
      ErrorReason original = context.getFailuresOrDefault(increment, reason);
      if (failure != null
          && (!response.getResults().hasRequestContext() || Errors.reasonOf(failure) == original)) {
        reason = Errors.reasonOf(failure);
        message = failure.getMessage();
      } else if (message == null || original != reason) {
        reason = original;
        message = "rows[" + row + "]: rejected with " + reason.name().replace("ERROR_REASON_", "");
      }
      outcomes.reject(increment, reason, RangeBatch.inRequest(message, row, increment));
    }
    skip(part.increments(), request, outcomes);
  }

  /** Whether the range has ruled out an earlier call, and no attempt of this one may be delayed. */
  private boolean hasNotCounted() {
    return response.getNotDuplicate() && !wasInDoubt;
  }

  /**
   * Marks increments as skipped because another one was rejected. A partial request resends them
   * instead.
   */
  private void skip(List<Integer> rows, RecordRequest request, RowOutcomes outcomes) {
    if (request.getPartial()) {
      return;
    }
    Status error = response.getError();
    outcomes.settle(
        rows,
        RowOutcome.ROW_OUTCOME_LEFT_OUT,
        error.toBuilder()
            .setMessage("skipped because another increment was rejected: " + error.getMessage())
            .build());
  }

  /** The outcome of increments whose batch was rejected as a whole, with no single row at fault. */
  static RowOutcome outcomeOfRejection(Status error, RecordRequest request) {
    return switch (io.grpc.Status.fromCodeValue(error.getCode()).getCode()) {
      case UNAVAILABLE, RESOURCE_EXHAUSTED, ABORTED, DEADLINE_EXCEEDED, INTERNAL, UNKNOWN ->
          notRecorded(request);
      default -> RowOutcome.ROW_OUTCOME_REJECTED;
    };
  }

  /**
   * The outcome of increments that this call did not record. With a request id, an earlier call may
   * have recorded them, so resending them in a new request could count them twice.
   */
  private static RowOutcome notRecorded(RecordRequest request) {
    return request.getRequestId().isEmpty()
        ? RowOutcome.ROW_OUTCOME_LEFT_OUT
        : RowOutcome.ROW_OUTCOME_IN_DOUBT;
  }

  /** Maps rows to the descriptions of violations of fields such as {@code rows[17].delta}. */
  private Map<Integer, String> messages(Status error) {
    Map<Integer, String> messages = new HashMap<>();
    for (Any detail : error.getDetailsList()) {
      if (!detail.is(BadRequest.class)) {
        continue;
      }
      try {
        List<FieldViolation> violations = detail.unpack(BadRequest.class).getFieldViolationsList();
        // The violations describe the first invalid rows, in order.
        for (int i = 0; i < Math.min(violations.size(), response.getInvalidRowsCount()); i++) {
          int row = response.getInvalidRows(i);
          if (violations.get(i).getField().startsWith("rows[" + row + "]")) {
            messages.put(row, violations.get(i).getDescription());
          }
        }
      } catch (InvalidProtocolBufferException damaged) {
        // Malformed details from another shard: the rows get the message of the whole part.
        continue;
      }
    }
    return messages;
  }
}
