package org.tallyring.shardserver.admission;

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
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.error.LoadShedding;
import org.tallyring.proto.namespace.LimitErrors;
import org.tallyring.proto.namespace.NamespaceLimit;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.proto.v1.RecordStreamResponse.Outcome;
import org.tallyring.proto.v1.RowResults;
import org.tallyring.shardserver.disk.DiskShortage;
import org.tallyring.shardserver.engine.batch.BatchViolation;
import org.tallyring.shardserver.engine.batch.RowViolation;

/** Builds the responses to batches, so that each outcome is worded in one place. */
public final class BatchResponses {

  /** Retry delay during a hand-off. */
  private static final Duration HANDOFF_DELAY = Duration.ofMillis(50);

  /** Retry delay under backpressure. */
  private static final Duration OVERLOAD_DELAY = Duration.ofMillis(100);

  /** Retry delay while the heap is exhausted. */
  private static final Duration OUT_OF_MEMORY_DELAY = Duration.ofSeconds(1);

  private static final Duration DISK_FULL_DELAY = Duration.ofSeconds(1);

  /** The maximum number of row violations with a description. All are listed by index. */
  private static final int DESCRIBED_ROWS = 20;

  private static final String AFTER_MOVE_KEY = "afterMove";
  private static final Map<String, String> AFTER_MOVE = Map.of(AFTER_MOVE_KEY, "true");

  // Built once, because they are needed when the shard has the least time.
  private static final RecordStreamResponse SHED =
      refused(
              LoadShedding.error(
                  "the shard is behind with the batches of this namespace. Retry later",
                  OVERLOAD_DELAY))
          .build();
  private static final RecordStreamResponse SENDER_LEFT =
      refused(
              Errors.of(
                  Code.DEADLINE_EXCEEDED,
                  ErrorReason.ERROR_REASON_DEADLINE,
                  "the call ended before the batch reached the journal"))
          .build();

  private BatchResponses() {}

  /**
   * Acknowledges a batch.
   *
   * @param duplicateRows the rows that were not counted
   */
  public static RecordStreamResponse.Builder applied(
      int[] duplicateRows, @Nullable RowResults results) {
    RecordStreamResponse.Builder response =
        RecordStreamResponse.newBuilder().setOutcome(Outcome.OUTCOME_APPLIED);
    for (int row : duplicateRows) {
      response.addDuplicateRows(row);
    }
    return results == null ? response : response.setResults(results);
  }

  /** Acknowledges a retry, with the results of the attempt that was applied. */
  public static RecordStreamResponse.Builder duplicate(@Nullable RowResults results) {
    RecordStreamResponse.Builder response =
        RecordStreamResponse.newBuilder().setOutcome(Outcome.OUTCOME_DUPLICATE);
    return results == null ? response : response.setResults(results);
  }

  static RecordStreamResponse.Builder requestIdConflict() {
    return refused(
        Errors.of(
            Code.ALREADY_EXISTS,
            ErrorReason.ERROR_REASON_REQUEST_ID_CONFLICT,
            "the request id was already used for other increments, or with a higher sequence."
                + " Send these with a new request id"));
  }

  /** Rejects a batch with an exception built by {@link Errors}. */
  public static RecordStreamResponse.Builder refused(Throwable error) {
    return RecordStreamResponse.newBuilder()
        .setOutcome(Outcome.OUTCOME_REFUSED)
        .setError(Errors.toProto(error));
  }

  /** Reports that the batch may or may not have been applied. */
  public static RecordStreamResponse.Builder inDoubt(String message) {
    return RecordStreamResponse.newBuilder()
        .setOutcome(Outcome.OUTCOME_IN_DOUBT)
        .setError(
            Errors.toProto(
                Errors.retryable(
                    Code.UNAVAILABLE, ErrorReason.ERROR_REASON_IN_DOUBT, message, HANDOFF_DELAY)));
  }

  /** Every client and shard retries this reason. */
  static RecordStreamResponse.Builder swapping() {
    return refused(
        Errors.retryable(
            Code.UNAVAILABLE,
            ErrorReason.ERROR_REASON_RANGE_IN_HANDOFF,
            "the namespace is full, and a metric is being swapped to heavy_hitters, which needs ZooKeeper. Retry",
            HANDOFF_DELAY));
  }

  public static RecordStreamResponse.Builder recovering(int rangeId) {
    return refused(
        Errors.retryable(
            Code.UNAVAILABLE,
            ErrorReason.ERROR_REASON_RANGE_IN_HANDOFF,
            "range " + rangeId + " is being recovered or moved. Retry",
            HANDOFF_DELAY));
  }

  public static RecordStreamResponse.Builder overloaded() {
    return refused(
        Errors.retryable(
            Code.RESOURCE_EXHAUSTED,
            ErrorReason.ERROR_REASON_OVERLOADED,
            "the shard has reached its limit of bytes in flight. Retry later",
            OVERLOAD_DELAY));
  }

  /** Rejects a batch of a namespace whose batches wait too long for the ranges' loops. */
  public static RecordStreamResponse.Builder shed() {
    return SHED.toBuilder();
  }

  /** Drops a batch whose {@link Sender} has left. */
  public static RecordStreamResponse.Builder senderLeft() {
    return SENDER_LEFT.toBuilder();
  }

  public static RecordStreamResponse.Builder flushing(int rangeId) {
    return refused(
        Errors.retryable(
            Code.RESOURCE_EXHAUSTED,
            ErrorReason.ERROR_REASON_OVERLOADED,
            "range " + rangeId + " is waiting for a flush to the bookies. Retry later",
            OVERLOAD_DELAY));
  }

  /**
   * Rejects a batch because of a namespace's rate or concurrency limit.
   *
   * @param delay when to retry
   */
  static RecordStreamResponse.Builder busy(
      NamespaceDefinition namespace, NamespaceLimit limit, Duration delay) {
    return refused(LimitErrors.busy(namespace, limit, delay));
  }

  public static RecordStreamResponse.Builder tooManyBytes(NamespaceDefinition namespace) {
    return busy(namespace, NamespaceLimit.MAX_BYTES_IN_FLIGHT, OVERLOAD_DELAY);
  }

  /**
   * Rejects a batch because the disks are full. A producer would take that as proof that the batch
   * has not counted, although a delayed attempt could still be admitted. So a batch that is in
   * doubt gets a status that clients retry.
   */
  public static RecordStreamResponse.Builder diskFull(DiskShortage shortage, Submission batch) {
    return refused(
        batch.batch().rejectionIsFinal() && batch.request() == null
            ? Errors.retryable(
                Code.UNAVAILABLE,
                ErrorReason.ERROR_REASON_DISK_FULL,
                "cannot store more data: " + shortage.cause() + ". Retry later",
                DISK_FULL_DELAY)
            : shortage.error());
  }

  /** Rejects a batch to prevent an OutOfMemoryError, whatever fills the heap. */
  public static RecordStreamResponse.Builder outOfMemory() {
    return refused(
        Errors.retryable(
            Code.RESOURCE_EXHAUSTED,
            ErrorReason.ERROR_REASON_OVERLOADED,
            "the shard's heap is full. Retry later, or raise -Xmx",
            OUT_OF_MEMORY_DELAY));
  }

  /**
   * Rejects a batch for lack of memory, which flushes or expiry may free.
   *
   * @param byQuota whether the limit is {@code max_memory}, and not the shard's
   */
  static RecordStreamResponse.Builder noMemory(boolean byQuota, String why) {
    return refused(
        Errors.retryable(
            Code.RESOURCE_EXHAUSTED,
            byQuota ? ErrorReason.ERROR_REASON_NAMESPACE_BUSY : ErrorReason.ERROR_REASON_OVERLOADED,
            "no memory for the batch: " + why,
            OUT_OF_MEMORY_DELAY,
            byQuota ? LimitErrors.metadata(NamespaceLimit.MAX_MEMORY) : Map.of()));
  }

  /** Rejects rows with new keys for lack of memory. */
  static RecordStreamResponse.Builder tooManyKeys(int[] rows, boolean byQuota, String why) {
    return byQuota
        ? newKeys(
            rows,
            ErrorReason.ERROR_REASON_NAMESPACE_FULL,
            why,
            LimitErrors.metadata(NamespaceLimit.MAX_MEMORY))
        : newKeys(rows, ErrorReason.ERROR_REASON_TOO_MANY_KEYS, why, Map.of());
  }

  /** Rejects rows with new keys because their namespace has reached its key limit. */
  static RecordStreamResponse.Builder full(int[] rows, NamespaceDefinition namespace) {
    return newKeys(
        rows,
        ErrorReason.ERROR_REASON_NAMESPACE_FULL,
        keyLimitReached(namespace),
        LimitErrors.metadata(NamespaceLimit.MAX_KEYS));
  }

  static String keyLimitReached(NamespaceDefinition namespace) {
    return "namespace %s has reached its limit of %d keys. Delete keys, or raise %s"
        .formatted(
            namespace.getName(),
            namespace.getLimits().getMaxKeys(),
            NamespaceLimit.MAX_KEYS.text());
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
   * Rejects a batch of an unknown producer session.
   *
   * @param afterMove whether the range recently changed owner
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
   * Rejects a batch because an earlier one is missing.
   *
   * @param afterMove whether the range recently changed owner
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

  /** Whether a response reports an expired session or a sequence gap shortly after a move. */
  public static boolean isAfterMove(RecordStreamResponse response) {
    return response.hasError()
        && Errors.metadataOf(Errors.fromProto(response.getError())).containsKey(AFTER_MOVE_KEY);
  }

  /** Rejects a batch that does not fit in a journal entry. */
  static RecordStreamResponse.Builder tooLarge(int bytes, int maxBytes) {
    return invalid(
        new BatchViolation(
            ErrorReason.ERROR_REASON_BAD_SIZE,
            "batch",
            "batch: " + bytes + " bytes (expected: at most " + maxBytes + ")",
            List.of()));
  }

  /** Rejects rows that would overflow a 64-bit count. */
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

  /** Rejects an invalid batch, listing all invalid rows if there are any. */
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
                Errors.codeOfRejection(violation.reason()),
                violation.reason(),
                violation.message(),
                metadata));
    return RecordStreamResponse.newBuilder()
        .setOutcome(Outcome.OUTCOME_REFUSED)
        .setError(base.toBuilder().addDetails(Any.pack(described.build())))
        .addAllInvalidRows(rows.stream().map(RowViolation::row).toList())
        .addAllInvalidRowReasons(rows.stream().map(RowViolation::reason).toList());
  }

  private static FieldViolation.Builder describe(String field, String message) {
    return FieldViolation.newBuilder().setField(field).setDescription(message);
  }

  private static String name(ErrorReason reason) {
    return reason.name().substring("ERROR_REASON_".length());
  }
}
