package org.tallyring.client.recording;

import com.google.protobuf.Any;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.BadRequest;
import com.google.rpc.Status;
import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.TallyringException;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.error.LoadShedding;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RecordStreamResponse;

/**
 * A response that does not acknowledge a batch, classified by how the lane must react. Immutable.
 *
 * @param kind the required reaction
 * @param reason the response's error reason
 * @param message the response's error message
 * @param shed whether the shard rejected the batch because of its namespace's load
 * @param delay the retry delay; null if the response has none
 * @param hint the range's owner; null if the response names none
 * @param invalidRows the rejected rows; empty unless the kind is {@link Kind#ROWS}
 * @param rowReasons the reasons of the rows that differ from {@code reason}
 * @param rowMessages the error messages of the rows that have their own
 */
record Rejection(
    Kind kind,
    ErrorReason reason,
    String message,
    boolean shed,
    @Nullable Duration delay,
    @Nullable Route hint,
    BitSet invalidRows,
    Map<Integer, ErrorReason> rowReasons,
    Map<Integer, String> rowMessages) {

  /** Prevents a busy loop if a shard returns a retry delay of 0. */
  private static final Duration MIN_DELAY = Duration.ofMillis(5);

  /** How the lane reacts to a rejection. */
  enum Kind {
    /** Resend the batch to the owner. */
    REDIRECT,
    /** Resend the batch after a delay. */
    RETRY,
    /** The range reports a sequence gap or an expired session. */
    SEQUENCE,
    /** Resend the batch without the invalid rows. */
    ROWS,
    /** Fail the whole batch permanently. */
    PERMANENT
  }

  /** Classifies a response whose outcome is neither "applied" nor "duplicate". */
  static Rejection of(RecordStreamResponse response, int rows) {
    Status error = response.getError();
    if (error.getCode() == Code.OK.value()) {
      error =
          error.toBuilder()
              .setCode(Code.UNKNOWN.value())
              .setMessage("rejected without an error status")
              .build();
    }
    ErrorReason reason = Errors.reasonOf(error);
    StatusRuntimeException failure = Errors.fromProto(error);
    BitSet invalid = new BitSet();
    boolean rejected = response.getOutcome() == RecordStreamResponse.Outcome.OUTCOME_REFUSED;
    if (rejected) {
      response.getInvalidRowsList().stream()
          .filter(row -> row >= 0 && row < rows)
          .forEach(invalid::set);
    }
    Kind kind = invalid.isEmpty() ? kindOf(reason, error.getCode()) : Kind.ROWS;
    if (!rejected && kind != Kind.REDIRECT) {
      // It may have been applied, so only an identical retry is safe.
      kind = Kind.RETRY;
    }
    return new Rejection(
        kind,
        reason,
        error.getMessage(),
        LoadShedding.isCauseOf(failure),
        Errors.retryDelayOf(failure).map(Rejection::atLeastMinDelay).orElse(null),
        hint(Errors.metadataOf(failure)),
        invalid,
        rowReasons(response, reason),
        rowMessages(error));
  }

  /**
   * Extends the rejection of a row to all amounts of its increment, and reports it for the first.
   */
  Rejection ofWholeIncrements(Columns columns) {
    BitSet rows = new BitSet();
    Map<Integer, ErrorReason> reasons = new HashMap<>();
    Map<Integer, String> messages = new HashMap<>();
    for (int invalid : invalidRows.stream().toArray()) {
      int first = invalid;
      while (columns.isJoined(first)) {
        first--;
      }
      for (int row = first; row == first || columns.isJoined(row); row++) {
        rows.set(row);
      }
      reasons.putIfAbsent(first, rowReasons.getOrDefault(invalid, reason));
      messages.putIfAbsent(first, rowMessages.getOrDefault(invalid, message));
    }
    return new Rejection(kind, reason, message, shed, delay, hint, rows, reasons, messages);
  }

  /** Whether a later retry of the rejected rows may succeed. */
  boolean isRetryable() {
    return reason == ErrorReason.ERROR_REASON_TOO_MANY_KEYS
        || reason == ErrorReason.ERROR_REASON_NAMESPACE_FULL;
  }

  /** The failure of every row, when the whole batch is rejected. */
  TallyringException failure() {
    return TallyringException.definite(reason, message);
  }

  /** The failure of one invalid row. */
  TallyringException failure(int row) {
    return TallyringException.definite(
        rowReasons.getOrDefault(row, reason), rowMessages.getOrDefault(row, message));
  }

  private static Kind kindOf(ErrorReason reason, int code) {
    return switch (reason) {
      case ERROR_REASON_NOT_OWNER -> Kind.REDIRECT;
      case ERROR_REASON_SEQUENCE_GAP, ERROR_REASON_SESSION_EXPIRED -> Kind.SEQUENCE;
      case ERROR_REASON_RANGE_IN_HANDOFF,
          ERROR_REASON_RANGE_UNAVAILABLE,
          ERROR_REASON_IN_DOUBT,
          ERROR_REASON_NO_SESSION,
          ERROR_REASON_OVERLOADED,
          ERROR_REASON_NAMESPACE_BUSY,
          ERROR_REASON_NOT_READY,
          ERROR_REASON_DEADLINE ->
          Kind.RETRY;
      default -> code == Code.UNAVAILABLE.value() ? Kind.RETRY : Kind.PERMANENT;
    };
  }

  private static Duration atLeastMinDelay(Duration delay) {
    return delay.compareTo(MIN_DELAY) < 0 ? MIN_DELAY : delay;
  }

  private static @Nullable Route hint(Map<String, String> metadata) {
    String address = metadata.get("ownerAddress");
    String epoch = metadata.get("epoch");
    if (address == null || address.isEmpty() || epoch == null) {
      return null;
    }
    try {
      return new Route(address, Long.parseLong(epoch));
    } catch (NumberFormatException malformed) {
      // The hint is optional, because the topology names the owner too.
      return null;
    }
  }

  private static Map<Integer, ErrorReason> rowReasons(
      RecordStreamResponse response, ErrorReason batchReason) {
    Map<Integer, ErrorReason> reasons = new HashMap<>();
    int count = Math.min(response.getInvalidRowsCount(), response.getInvalidRowReasonsCount());
    for (int i = 0; i < count; i++) {
      ErrorReason reason = response.getInvalidRowReasons(i);
      if (reason != batchReason && reason != ErrorReason.UNRECOGNIZED) {
        reasons.put(response.getInvalidRows(i), reason);
      }
    }
    return reasons;
  }

  /** The per-row messages, from violations of fields such as {@code rows[17].delta}. */
  private static Map<Integer, String> rowMessages(Status error) {
    Map<Integer, String> messages = new HashMap<>();
    for (Any detail : error.getDetailsList()) {
      if (!detail.is(BadRequest.class)) {
        continue;
      }
      try {
        for (BadRequest.FieldViolation violation :
            detail.unpack(BadRequest.class).getFieldViolationsList()) {
          String field = violation.getField();
          int close = field.indexOf(']');
          if (field.startsWith("rows[") && close > 0) {
            messages.put(
                Integer.parseInt(field.substring("rows[".length(), close)),
                violation.getDescription());
          }
        }
      } catch (InvalidProtocolBufferException | NumberFormatException malformed) {
        // The rows fall back to the batch's message.
        continue;
      }
    }
    return messages;
  }
}
