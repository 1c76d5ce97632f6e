package org.tallyring.shardserver.grpc.record;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.proto.v1.RecordStreamResponse.Outcome;
import org.tallyring.proto.v1.RowOutcome;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.batch.BatchValidator;
import org.tallyring.shardserver.engine.batch.BatchViolation;
import org.tallyring.shardserver.engine.batch.RowViolation;
import org.tallyring.shardserver.grpc.namespace.NamespaceDirectory;
import org.tallyring.shardserver.grpc.peer.Calls;
import org.tallyring.shardserver.grpc.record.RowBatches.RangeBatch;
import org.tallyring.topology.range.RangeTable;

/**
 * Records the row-wise increments of a unary request.
 *
 * <p>The request id serves as a producer session whose only batches are the request's parts, sent
 * sequentially per range. Retries of a request are therefore exactly-once, by the same mechanism as
 * on streams. Until the deadline, this class retries parts that were definitely not applied, and
 * parts in doubt only if there is a request id.
 *
 * <p>All parts are validated before the first is sent, so an invalid increment changes nothing. If
 * a range rejects an increment, the whole part is skipped, and so is the range's next part. Sending
 * the remaining rows would consume the part's sequence number, and a retry of the request would
 * then treat the whole part as a duplicate.
 *
 * <p>A <em>partial</em> request proceeds in rounds instead. The ranges do all the validation, and
 * journal their rejections. Each further round sends the skipped rows under a session derived from
 * the request id. A retry gets the same rejections, even if their cause has passed, so it forms the
 * same parts in every round, and each of them counts once.
 */
public final class RowRecorder {

  private static final int MAX_INCREMENTS = 10_000;
  private static final int REQUEST_ID_BYTES = 16;
  private static final long MAX_SEQUENCE = 1L << 53;
  private static final long DEFAULT_DEADLINE_SECONDS = 10;
  private static final long RETRY_MILLIS = 50;

  /** The maximum time reserved before the client's deadline for sending the response. */
  private static final long MAX_RESPONSE_MARGIN_MILLIS = 250;

  /** A deadline at least this far away means that the client has set none. */
  private static final long NO_DEADLINE_MILLIS = TimeUnit.HOURS.toMillis(1);

  /** Transient rejections, which are retried. */
  private static final Set<ErrorReason> RETRYABLE =
      EnumSet.of(
          ErrorReason.ERROR_REASON_NOT_OWNER,
          ErrorReason.ERROR_REASON_RANGE_IN_HANDOFF,
          ErrorReason.ERROR_REASON_RANGE_UNAVAILABLE);

  private final String clusterId;
  private final RangeTable table;
  private final BatchRouter router;
  private final NamespaceDirectory namespaces;
  private final InstantSource clock;
  private final ScheduledExecutorService scheduler;

  public RowRecorder(
      String clusterId,
      RangeTable table,
      BatchRouter router,
      NamespaceDirectory namespaces,
      InstantSource clock,
      ScheduledExecutorService scheduler) {
    this.clusterId = clusterId;
    this.table = table;
    this.router = router;
    this.namespaces = namespaces;
    this.clock = clock;
    this.scheduler = scheduler;
  }

  /** Records the rows of a request and reports their outcomes. */
  public CompletableFuture<RecordResponse> record(RecordRequest request, Deadline callDeadline) {
    int count = request.getIncrementsCount();
    if (count == 0 || count > MAX_INCREMENTS) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_SIZE,
          "increments",
          "increments: " + count + " (expected: 1.." + MAX_INCREMENTS + ")");
    }
    ByteString requestId = request.getRequestId();
    if (!requestId.isEmpty() && requestId.size() != REQUEST_ID_BYTES) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_SESSION,
          "request_id",
          "request_id: " + requestId.size() + " bytes (expected: 16, or none)");
    }
    long sequence = request.getSequence();
    if (sequence < 0 || sequence > (requestId.isEmpty() ? 0 : MAX_SEQUENCE)) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_SESSION,
          "sequence",
          "sequence: "
              + Long.toUnsignedString(sequence)
              + " (expected: 0..2^53, with a request id)");
    }
    if (!request.getClusterId().isEmpty() && !request.getClusterId().equals(clusterId)) {
      throw notSent(
          request,
          Errors.of(
              Status.Code.FAILED_PRECONDITION,
              ErrorReason.ERROR_REASON_SESSION_EXPIRED,
              "the cluster was replaced, and cannot deduplicate this retry. Resend only events with ids"));
    }
    Set<String> metrics = new HashSet<>();
    for (Increment increment : request.getIncrementsList()) {
      metrics.addAll(
          increment.getAmountsCount() == 0
              ? Set.of(increment.getMetric())
              : increment.getAmountsMap().keySet());
    }
    return namespaces
        .find(request.getNamespace(), metrics)
        .exceptionallyCompose(failure -> CompletableFuture.failedFuture(notSent(request, failure)))
        .thenCompose(namespace -> record(request, namespace, callDeadline));
  }

  private CompletableFuture<RecordResponse> record(
      RecordRequest received, NamespaceDefinition namespace, Deadline callDeadline) {
    RowOutcomes outcomes = new RowOutcomes(received);
    RecordRequest request = RowUnits.convert(received, namespace, outcomes);
    // The conversion of a partial request changes if a missing metric is created between attempts.
    long fingerprint =
        request.getRequestId().isEmpty()
            ? 0
            : RequestFingerprint.of(
                (request.getPartial() ? received : request).getIncrementsList());
    return sendRound(0, new Call(request, fingerprint, namespace, callDeadline, outcomes))
        .thenApply(done -> outcomes.response(request.getOutcomesByRow() || request.getPartial()));
  }

  private record Call(
      RecordRequest request,
      long fingerprint,
      NamespaceDefinition namespace,
      Deadline deadline,
      RowOutcomes outcomes) {}

  /** Sends the increments that have no outcome. Completes when all have one. */
  private CompletableFuture<Void> sendRound(int round, Call call) {
    RecordRequest request = call.request;
    RowOutcomes outcomes = call.outcomes;
    long now = clock.millis();
    List<RangeBatch> parts =
        RowBatches.of(call.namespace, request, call.fingerprint, outcomes, table, now);
    if (!request.getPartial() && rejectInvalid(parts, call.namespace, now, outcomes)) {
      return CompletableFuture.completedFuture(null);
    }
    ByteString session = session(request.getRequestId(), round);
    Deadline callDeadline = call.deadline;
    long marginMillis = responseMarginMillis(callDeadline);
    Deadline retryDeadline =
        callDeadline
            .offset(-marginMillis, TimeUnit.MILLISECONDS)
            .minimum(Deadline.after(DEFAULT_DEADLINE_SECONDS, TimeUnit.SECONDS));
    Map<Integer, CompletableFuture<PartResult>> latest = new HashMap<>();
    List<CompletableFuture<PartResult>> results = new ArrayList<>();
    for (RangeBatch part : parts) {
      int rangeId = part.batch().rangeId();
      CompletableFuture<PartResult> before = latest.get(rangeId);
      CompletableFuture<PartResult> response =
          before == null
              ? send(session, part, retryDeadline, false)
              : before.thenCompose(
                  done ->
                      done.counts()
                          ? send(session, part, retryDeadline, false)
                          : CompletableFuture.completedFuture(done.skipNext()));
      latest.put(rangeId, response);
      results.add(response);
    }
    CompletableFuture<Void> all =
        CompletableFuture.allOf(results.toArray(CompletableFuture[]::new)).exceptionally(e -> null);
    if (marginMillis > 0 && !all.isDone()) {
      long remaining = callDeadline.timeRemaining(TimeUnit.MILLISECONDS) - marginMillis;
      all.completeOnTimeout(null, Math.max(0, remaining), TimeUnit.MILLISECONDS);
    }
    return all.thenCompose(
        done -> {
          for (int i = 0; i < parts.size(); i++) {
            resultOf(results.get(i)).writeTo(parts.get(i), request, call.namespace, outcomes);
          }
          // Only a rejection leaves rows without an outcome, so each round has fewer.
          return outcomes.areAllKnown()
              ? CompletableFuture.completedFuture(null)
              : sendRound(round + 1, call);
        });
  }

  /** Ranges store the sessions, so their derivation must not change. */
  private static ByteString session(ByteString requestId, int round) {
    return round == 0 || requestId.isEmpty()
        ? requestId
        : ByteString.copyFrom(
            Hashing.murmur3_128()
                .newHasher()
                .putInt(round)
                .putBytes(requestId.toByteArray())
                .hash()
                .asBytes());
  }

  /**
   * How long before the deadline the response must be sent, so that the client learns the outcomes
   * known by then; 0 if there is no deadline.
   */
  private static long responseMarginMillis(Deadline deadline) {
    long remaining = deadline.timeRemaining(TimeUnit.MILLISECONDS);
    return remaining >= NO_DEADLINE_MILLIS
        ? 0
        : Math.max(1, Math.min(remaining / 10, MAX_RESPONSE_MARGIN_MILLIS));
  }

  /** A part's result so far: in doubt if it is still pending. */
  private static PartResult resultOf(CompletableFuture<PartResult> part) {
    if (!part.isDone()) {
      return PartResult.unknown(
          Errors.of(
              io.grpc.Status.Code.DEADLINE_EXCEEDED,
              ErrorReason.ERROR_REASON_DEADLINE,
              "the range did not respond before the deadline"));
    }
    return part.exceptionally(e -> PartResult.unknown(Calls.toStatus(e))).join();
  }

  /** The error for a call that failed before any increment was sent. */
  private static StatusRuntimeException notSent(RecordRequest request, Throwable failure) {
    com.google.rpc.Status error = Errors.toProto(Calls.toStatus(failure));
    RowOutcomes outcomes = new RowOutcomes(request);
    outcomes.fail(error);
    outcomes.settleOthers(PartResult.outcomeOfRejection(error, request), error);
    return outcomes.failure(error);
  }

  /**
   * Rejects every invalid increment, and returns whether there is one. All others are then skipped.
   */
  private boolean rejectInvalid(
      List<RangeBatch> parts, NamespaceDefinition namespace, long now, RowOutcomes outcomes) {
    BatchValidator validator = new BatchValidator(table);
    BatchColumns columns = new BatchColumns();
    for (RangeBatch part : parts) {
      BatchViolation violation = validator.validate(part.batch().bytes(), columns, namespace, now);
      if (violation == null) {
        continue;
      }
      com.google.rpc.Status suspicion =
          violation.rows().isEmpty()
              ? null
              : outcomes.suspicion(part.rows().get(violation.rows().get(0).row()));
      com.google.rpc.Status error =
          suspicion == null ? Errors.toProto(toError(part, violation)) : suspicion;
      outcomes.fail(error);
      for (RowViolation row : violation.rows()) {
        outcomes.reject(
            part.rows().get(row.row()), row.reason(), part.inRequest(row.message(), row.row()));
      }
      if (violation.rows().isEmpty()) {
        outcomes.settle(part.rows(), RowOutcome.ROW_OUTCOME_REJECTED, error);
      }
    }

    com.google.rpc.Status error = outcomes.error();
    if (error != null) {
      outcomes.settleOthers(
          RowOutcome.ROW_OUTCOME_LEFT_OUT,
          error.toBuilder()
              .setMessage("skipped because another increment was rejected: " + error.getMessage())
              .build());
    }
    return error != null;
  }

  private CompletableFuture<PartResult> send(
      ByteString requestId, RangeBatch part, Deadline deadline, boolean wasInDoubt) {
    return router
        .route(requestId, part.batch())
        .thenCompose(response -> settle(requestId, part, deadline, response, wasInDoubt));
  }

  private CompletableFuture<PartResult> settle(
      ByteString requestId,
      RangeBatch part,
      Deadline deadline,
      RecordStreamResponse response,
      boolean wasInDoubt) {
    boolean inDoubt = response.getOutcome() == Outcome.OUTCOME_IN_DOUBT;
    boolean retryable =
        inDoubt
            ? !requestId.isEmpty()
            : response.getOutcome() == Outcome.OUTCOME_REFUSED
                && RETRYABLE.contains(Errors.reasonOf(response.getError()));
    if (retryable && deadline.timeRemaining(TimeUnit.MILLISECONDS) > RETRY_MILLIS) {
      Executor delayed = task -> scheduler.schedule(task, RETRY_MILLIS, TimeUnit.MILLISECONDS);
      return CompletableFuture.supplyAsync(
              () -> send(requestId, part, deadline, wasInDoubt || inDoubt), delayed)
          .thenCompose(sent -> sent);
    }
    return CompletableFuture.completedFuture(PartResult.of(part, response, wasInDoubt));
  }

  private static StatusRuntimeException toError(RangeBatch part, BatchViolation violation) {
    if (violation.reason() == ErrorReason.ERROR_REASON_NOT_PERMITTED) {
      return Errors.of(
          io.grpc.Status.Code.PERMISSION_DENIED, violation.reason(), violation.message());
    }
    if (violation.rows().isEmpty()) {
      return Errors.invalid(violation.reason(), violation.field(), violation.message());
    }
    RowViolation row = violation.rows().get(0);
    String message = part.inRequest(row.message(), row.row());
    if (row.reason() == ErrorReason.ERROR_REASON_METRIC_NOT_FOUND) {
      return Errors.of(io.grpc.Status.Code.NOT_FOUND, row.reason(), message);
    }
    return Errors.invalid(row.reason(), part.inRequest(row.field(), row.row()), message);
  }
}
