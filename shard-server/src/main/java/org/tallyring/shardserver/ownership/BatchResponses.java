package org.tallyring.shardserver.ownership;

import com.google.protobuf.Any;
import com.google.rpc.BadRequest;
import com.google.rpc.BadRequest.FieldViolation;
import io.grpc.Status.Code;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.LimitErrors;
import org.tallyring.proto.namespace.NamespaceLimit;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.proto.v1.RecordStreamResponse.Outcome;
import org.tallyring.shardserver.engine.batch.BatchViolation;
import org.tallyring.shardserver.engine.batch.RowViolation;
import org.tallyring.shardserver.ownership.memory.StateMemory;

/** The answers that a batch can get, in one place so that each outcome is worded once. */
public final class BatchResponses {

  /** When to try again while a range changes hands. */
  private static final Duration HANDOFF_DELAY = Duration.ofMillis(50);

  /** When to try again while a shard is full. */
  private static final Duration OVERLOAD_DELAY = Duration.ofMillis(100);

  /** When to try again while a shard's heap is full. */
  private static final Duration OUT_OF_MEMORY_DELAY = Duration.ofSeconds(1);

  /** How many row violations are described; all are listed by number. */
  private static final int DESCRIBED_ROWS = 20;

  private static final String AFTER_MOVE_KEY = "afterMove";
  private static final Map<String, String> AFTER_MOVE = Map.of(AFTER_MOVE_KEY, "true");

  private BatchResponses() {}

  /**
   * Applied.
   *
   * @param duplicateRows the rows that did not count
   */
  static RecordStreamResponse.Builder applied(int[] duplicateRows) {
    RecordStreamResponse.Builder response =
        RecordStreamResponse.newBuilder().setOutcome(Outcome.OUTCOME_APPLIED);
    for (int row : duplicateRows) {
      response.addDuplicateRows(row);
    }
    return response;
  }

  static RecordStreamResponse.Builder duplicate() {
    return RecordStreamResponse.newBuilder().setOutcome(Outcome.OUTCOME_DUPLICATE);
  }

  static RecordStreamResponse.Builder requestIdConflict() {
    return refused(
        Errors.of(
            Code.ALREADY_EXISTS,
            ErrorReason.ERROR_REASON_REQUEST_ID_CONFLICT,
            "the request id was already used for other increments. Send these with a new request id"));
  }

  /** Refused for a reason that an exception built by {@link Errors} describes. */
  public static RecordStreamResponse.Builder refused(Throwable error) {
    return RecordStreamResponse.newBuilder()
        .setOutcome(Outcome.OUTCOME_REFUSED)
        .setError(Errors.toProto(error));
  }

  /** Perhaps applied, perhaps not. */
  public static RecordStreamResponse.Builder inDoubt(String message) {
    return RecordStreamResponse.newBuilder()
        .setOutcome(Outcome.OUTCOME_IN_DOUBT)
        .setError(
            Errors.toProto(
                Errors.retryable(
                    Code.UNAVAILABLE, ErrorReason.ERROR_REASON_IN_DOUBT, message, HANDOFF_DELAY)));
  }

  static RecordStreamResponse.Builder recovering(int rangeId) {
    return refused(
        Errors.retryable(
            Code.UNAVAILABLE,
            ErrorReason.ERROR_REASON_RANGE_IN_HANDOFF,
            "range " + rangeId + " is being recovered or moved. Retry",
            HANDOFF_DELAY));
  }

  static RecordStreamResponse.Builder overloaded() {
    return refused(
        Errors.retryable(
            Code.RESOURCE_EXHAUSTED,
            ErrorReason.ERROR_REASON_OVERLOADED,
            "the shard has reached its limit of bytes in flight. Retry later",
            OVERLOAD_DELAY));
  }

  static RecordStreamResponse.Builder flushing(int rangeId) {
    return refused(
        Errors.retryable(
            Code.RESOURCE_EXHAUSTED,
            ErrorReason.ERROR_REASON_OVERLOADED,
            "range " + rangeId + " is waiting for a flush to the bookies. Retry later",
            OVERLOAD_DELAY));
  }

  static RecordStreamResponse.Builder historyUnavailable(Throwable cause) {
    return refused(HistoryQueries.unavailable("event ids were not checked: " + cause.getMessage()));
  }

  /**
   * Refused, since a namespace asks for more at a time than it may.
   *
   * @param delay when there will be room
   */
  static RecordStreamResponse.Builder busy(
      NamespaceDefinition namespace, NamespaceLimit limit, Duration delay) {
    return refused(LimitErrors.busy(namespace, limit, delay));
  }

  /** Refused, since a namespace has as many bytes in flight as it may. */
  static RecordStreamResponse.Builder tooManyBytes(NamespaceDefinition namespace) {
    return busy(namespace, NamespaceLimit.MAX_BYTES_IN_FLIGHT, OVERLOAD_DELAY);
  }

  /** Refused before the heap is full, whatever it is that would fill it. */
  static RecordStreamResponse.Builder outOfMemory() {
    return refused(
        Errors.retryable(
            Code.RESOURCE_EXHAUSTED,
            ErrorReason.ERROR_REASON_OVERLOADED,
            "the shard's heap is full. Retry later, or raise -Xmx",
            OUT_OF_MEMORY_DELAY));
  }

  /**
   * Refused for rows with new keys. They may be many, again and again, so only those that are
   * described cost a text.
   *
   * @param rows all of them
   * @param use how full the memory is
   */
  static RecordStreamResponse.Builder tooManyKeys(int[] rows, String use) {
    return newKeys(
        rows, ErrorReason.ERROR_REASON_TOO_MANY_KEYS, use + ". " + StateMemory.REMEDY, Map.of());
  }

  /**
   * Refused for rows with new keys, since their namespace has as many as it may.
   *
   * @param rows all of them
   */
  static RecordStreamResponse.Builder full(int[] rows, NamespaceDefinition namespace) {
    return newKeys(
        rows,
        ErrorReason.ERROR_REASON_NAMESPACE_FULL,
        "namespace %s has reached its limit of %d keys. Delete keys, or raise %s"
            .formatted(
                namespace.getName(),
                namespace.getLimits().getMaxKeys(),
                NamespaceLimit.MAX_KEYS.text()),
        LimitErrors.metadata(NamespaceLimit.MAX_KEYS));
  }

  private static RecordStreamResponse.Builder newKeys(
      int[] rows, ErrorReason reason, String why, Map<String, String> metadata) {
    List<RowViolation> described = new ArrayList<>();
    for (int i = 0; i < Math.min(rows.length, DESCRIBED_ROWS); i++) {
      String field = "rows[" + rows[i] + "].key";
      described.add(
          new RowViolation(rows[i], reason, field, field + ": cannot add a new key: " + why));
    }
    return invalid(BatchViolation.of(described), metadata)
        .clearInvalidRows()
        .addAllInvalidRows(Arrays.stream(rows).boxed().toList());
  }

  /**
   * Refused, since the session is not known.
   *
   * @param afterMove whether the range has just been taken from another owner
   */
  static RecordStreamResponse.Builder sessionExpired(long sequence, boolean afterMove) {
    return refused(
        Errors.of(
            Code.FAILED_PRECONDITION,
            ErrorReason.ERROR_REASON_SESSION_EXPIRED,
            "sequence: "
                + sequence
                + " in an unknown producer session (expected: 1, in a new session)",
            afterMove ? AFTER_MOVE : Map.of()));
  }

  /**
   * Refused, since one before it is missing.
   *
   * @param afterMove whether the range has just been taken from another owner
   */
  static RecordStreamResponse.Builder sequenceGap(long sequence, long last, boolean afterMove) {
    Map<String, String> metadata = new HashMap<>(afterMove ? AFTER_MOVE : Map.of());
    metadata.put("lastSequence", Long.toString(last));
    return refused(
        Errors.of(
            Code.FAILED_PRECONDITION,
            ErrorReason.ERROR_REASON_SEQUENCE_GAP,
            "sequence: " + sequence + " (expected: " + (last + 1) + ")",
            metadata));
  }

  /** Whether an answer is one of those two, after a move. */
  static boolean isAfterMove(RecordStreamResponse answer) {
    return answer.hasError()
        && Errors.metadataOf(Errors.fromProto(answer.getError())).containsKey(AFTER_MOVE_KEY);
  }

  /** Refused, since it has more bytes than an entry of the journal has room for. */
  static RecordStreamResponse.Builder tooLarge(int bytes, int mostBytes) {
    return invalid(
        new BatchViolation(
            ErrorReason.ERROR_REASON_BAD_SIZE,
            "batch",
            "batch: " + bytes + " bytes (expected: at most " + mostBytes + ")",
            List.of()));
  }

  /** Refused for rows that would take a count beyond 64 bits. */
  static RecordStreamResponse.Builder overflowing(int[] rows) {
    List<RowViolation> violations = new ArrayList<>();
    for (int row : rows) {
      String field = "rows[" + row + "].delta";
      violations.add(
          new RowViolation(
              row,
              ErrorReason.ERROR_REASON_COUNT_OVERFLOW,
              field,
              field + ": the total would overflow (expected: totals within 64 bits)"));
    }
    return invalid(BatchViolation.of(violations));
  }

  /** Refused as a whole or because of some rows, which are all listed. */
  public static RecordStreamResponse.Builder invalid(BatchViolation violation) {
    return invalid(violation, Map.of());
  }

  private static RecordStreamResponse.Builder invalid(
      BatchViolation violation, Map<String, String> metadata) {
    List<RowViolation> rows = violation.rows();
    BadRequest.Builder described = BadRequest.newBuilder();
    if (rows.isEmpty()) {
      described.addFieldViolations(describe(violation.field(), violation.message()));
    }
    for (RowViolation row : rows.subList(0, Math.min(rows.size(), DESCRIBED_ROWS))) {
      described.addFieldViolations(
          describe(row.field(), row.message()).setReason(name(row.reason())));
    }
    com.google.rpc.Status base =
        Errors.toProto(
            Errors.of(
                codeOf(violation.reason()), violation.reason(), violation.message(), metadata));
    return RecordStreamResponse.newBuilder()
        .setOutcome(Outcome.OUTCOME_REFUSED)
        .setError(base.toBuilder().addDetails(Any.pack(described.build())))
        .addAllInvalidRows(rows.stream().map(RowViolation::row).toList())
        .addAllInvalidRowReasons(rows.stream().map(RowViolation::reason).toList());
  }

  private static Code codeOf(ErrorReason reason) {
    return switch (reason) {
      case ERROR_REASON_COUNT_OVERFLOW -> Code.OUT_OF_RANGE;
      case ERROR_REASON_BELOW_MINIMUM -> Code.FAILED_PRECONDITION;
      case ERROR_REASON_TOO_MANY_KEYS, ERROR_REASON_NAMESPACE_FULL -> Code.RESOURCE_EXHAUSTED;
      case ERROR_REASON_EVENT_ID_CONFLICT -> Code.ALREADY_EXISTS;
      case ERROR_REASON_METRIC_NOT_FOUND, ERROR_REASON_NAMESPACE_NOT_FOUND -> Code.NOT_FOUND;
      case ERROR_REASON_SNAPSHOT_CONFLICT -> Code.ABORTED;
      default -> Code.INVALID_ARGUMENT;
    };
  }

  private static FieldViolation.Builder describe(String field, String message) {
    return FieldViolation.newBuilder().setField(field).setDescription(message);
  }

  private static String name(ErrorReason reason) {
    return reason.name().substring("ERROR_REASON_".length());
  }
}
