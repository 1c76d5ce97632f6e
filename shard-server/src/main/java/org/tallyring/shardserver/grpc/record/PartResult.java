package org.tallyring.shardserver.grpc.record;

import com.google.protobuf.Any;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.BadRequest;
import com.google.rpc.BadRequest.FieldViolation;
import com.google.rpc.Status;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.proto.v1.RecordStreamResponse.Outcome;
import org.tallyring.proto.v1.RowOutcome;
import org.tallyring.shardserver.grpc.record.RowBatches.RangeBatch;

/**
 * The last word of a range about a part of a request, and what it means for the increments.
 *
 * @param response the answer to the last attempt
 * @param wasInDoubt whether an earlier attempt of the same call ended without a definite answer
 * @param sent whether the part was sent; otherwise the response is about the part before it, which
 *     does not count and without which this one has no place in the session
 */
record PartResult(RecordStreamResponse response, boolean wasInDoubt, boolean sent) {

  /** The answer to a part that was sent. */
  static PartResult of(RangeBatch part, RecordStreamResponse response, boolean wasInDoubt) {
    if (response.getInvalidRowsCount() == 0) {
      return new PartResult(response, wasInDoubt, true);
    }
    Status error = response.getError();
    String message = part.inRequest(error.getMessage(), response.getInvalidRows(0));
    return new PartResult(
        response.toBuilder().setError(error.toBuilder().setMessage(message)).build(),
        wasInDoubt,
        true);
  }

  /** Of a part of which nobody knows what became of it. */
  static PartResult unknown(Throwable failure) {
    return new PartResult(
        RecordStreamResponse.newBuilder()
            .setOutcome(Outcome.OUTCOME_IN_DOUBT)
            .setError(Errors.toProto(failure))
            .build(),
        false,
        true);
  }

  /** Whether the part is applied, now or earlier. */
  boolean counts() {
    return sent
        && (response.getOutcome() == Outcome.OUTCOME_APPLIED
            || response.getOutcome() == Outcome.OUTCOME_DUPLICATE);
  }

  /** What this means for the next part of the range. */
  PartResult forTheNext() {
    return new PartResult(response, wasInDoubt, false);
  }

  /** Says what became of the increments of the part. */
  void writeTo(RangeBatch part, RecordRequest request, RowOutcomes outcomes) {
    List<Integer> rows = part.rows();
    if (!sent) {
      if (response.getInvalidRowsCount() > 0) {
        leaveOut(rows, outcomes);
      } else if (Errors.reasonOf(response.getError())
          == ErrorReason.ERROR_REASON_REQUEST_ID_CONFLICT) {
        outcomes.settle(rows, RowOutcome.ROW_OUTCOME_REJECTED, response.getError());
      } else {
        outcomes.settle(rows, notRecorded(request), response.getError());
      }
      return;
    }
    switch (response.getOutcome()) {
      case OUTCOME_APPLIED -> {
        rows.forEach(row -> outcomes.count(row, false));
        response.getDuplicateRowsList().forEach(row -> outcomes.count(rows.get(row), true));
      }
      case OUTCOME_DUPLICATE -> {
        for (int row : rows) {
          // After an attempt in doubt it is that one which was applied. Whether an event id had
          // counted even before, nobody can say any more.
          boolean isOurs = wasInDoubt && request.getIncrements(row).getEventId().isEmpty();
          outcomes.count(row, !isOurs);
        }
      }
      case OUTCOME_REFUSED -> writeRefusal(part, request, outcomes);
      default -> {
        outcomes.fail(response.getError());
        outcomes.settle(rows, RowOutcome.ROW_OUTCOME_IN_DOUBT, response.getError());
      }
    }
  }

  private void writeRefusal(RangeBatch part, RecordRequest request, RowOutcomes outcomes) {
    Status error = response.getError();
    if (response.getInvalidRowsCount() == 0) {
      outcomes.fail(error);
      outcomes.settle(part.rows(), outcomeOfRefused(error, request), error);
      return;
    }
    outcomes.fail(
        Errors.toProto(
            Errors.of(
                io.grpc.Status.fromCodeValue(error.getCode()).getCode(),
                Errors.reasonOf(error),
                error.getMessage())));
    Map<Integer, String> messages = messages(error);
    for (int i = 0; i < response.getInvalidRowsCount(); i++) {
      int row = response.getInvalidRows(i);
      ErrorReason reason =
          i < response.getInvalidRowReasonsCount()
              ? response.getInvalidRowReasons(i)
              : Errors.reasonOf(error);
      String message = messages.getOrDefault(row, error.getMessage());
      outcomes.reject(part.rows().get(row), reason, part.inRequest(message, row));
    }
    leaveOut(part.rows(), outcomes);
  }

  /** Of increments that go together with a refused one. */
  private void leaveOut(List<Integer> rows, RowOutcomes outcomes) {
    Status error = response.getError();
    outcomes.settle(
        rows,
        RowOutcome.ROW_OUTCOME_LEFT_OUT,
        error.toBuilder()
            .setMessage("skipped because another increment was rejected: " + error.getMessage())
            .build());
  }

  /** What becomes of increments that are refused together, for a reason that none has by itself. */
  static RowOutcome outcomeOfRefused(Status error, RecordRequest request) {
    return switch (io.grpc.Status.fromCodeValue(error.getCode()).getCode()) {
      case UNAVAILABLE, RESOURCE_EXHAUSTED, ABORTED, DEADLINE_EXCEEDED, INTERNAL, UNKNOWN ->
          notRecorded(request);
      default -> RowOutcome.ROW_OUTCOME_REJECTED;
    };
  }

  /**
   * Of increments that this call did not record. An earlier call of the same request may have, and
   * nobody was asked: to send them again in another request might count them twice.
   */
  private static RowOutcome notRecorded(RecordRequest request) {
    return request.getRequestId().isEmpty()
        ? RowOutcome.ROW_OUTCOME_LEFT_OUT
        : RowOutcome.ROW_OUTCOME_IN_DOUBT;
  }

  /** The descriptions of violations of fields like {@code rows[17].delta}, by row. */
  private Map<Integer, String> messages(Status error) {
    Map<Integer, String> messages = new HashMap<>();
    for (Any detail : error.getDetailsList()) {
      if (!detail.is(BadRequest.class)) {
        continue;
      }
      try {
        List<FieldViolation> violations = detail.unpack(BadRequest.class).getFieldViolationsList();
        // The first rows at fault are described, in their order.
        for (int i = 0; i < Math.min(violations.size(), response.getInvalidRowsCount()); i++) {
          int row = response.getInvalidRows(i);
          if (violations.get(i).getField().startsWith("rows[" + row + "]")) {
            messages.put(row, violations.get(i).getDescription());
          }
        }
      } catch (InvalidProtocolBufferException damaged) {
        // Sent by another shard; the increments are then told the message of the whole part.
        continue;
      }
    }
    return messages;
  }
}
