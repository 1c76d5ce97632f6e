package org.tallyring.shardserver.write;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.RowOutcome;
import org.tallyring.shardserver.admission.BatchResponses;
import org.tallyring.shardserver.admission.Sender;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.batch.BatchValidator;
import org.tallyring.shardserver.engine.batch.BatchViolation;
import org.tallyring.shardserver.engine.batch.RowViolation;
import org.tallyring.shardserver.namespace.NamespaceDirectory;
import org.tallyring.shardserver.ownership.meter.ShardMeters;
import org.tallyring.shardserver.peer.Calls;
import org.tallyring.shardserver.read.CountsReader;
import org.tallyring.shardserver.write.RowBatches.RangeBatch;
import org.tallyring.topology.range.RangeTable;
import org.tallyring.transport.call.DeadlineQueue;

/**
 * Records the row-wise increments of a unary request.
 *
 * <p>The request id serves as a producer session whose only batches are the request's parts, sent
 * sequentially per range. Retries of a request are therefore exactly-once, by the same mechanism as
 * on streams.
 *
 * <p>All parts are validated before the first is sent, so an invalid increment changes nothing. If
 * a range rejects an increment, the whole part is skipped, and so is the range's next part. Sending
 * the remaining rows would consume the part's sequence number, and a retry of the request would
 * then treat the whole part as a duplicate.
 *
 * <p>An earlier attempt of an invalid request may have been partial, or valid under other
 * definitions. So with a request id, the ranges are asked first what they counted, and only the
 * other parts must be valid.
 *
 * <p>A <em>partial</em> request proceeds in rounds instead. The ranges do all the validation, and
 * journal their rejections. Each further round sends the skipped rows under a session derived from
 * the request id. A retry gets the same rejections, even if their cause has passed, so it forms the
 * same parts in every round, and each of them counts once. A retry that is not partial follows
 * these rounds too, as soon as it meets such a rejection.
 */
public final class RowRecorder {

  private static final int MAX_INCREMENTS = 10_000;
  private static final int REQUEST_ID_BYTES = 16;
  private static final long MAX_SEQUENCE = 1L << 53;

  private final String clusterId;
  private final RangeTable table;
  private final RecordRound.Services services;
  private final UnchangedCounts unchanged;
  private final ShardMeters meters;
  private final NamespaceDirectory namespaces;
  private final InstantSource clock;

  /** A validator indexes the definition that it saw last. */
  private final ThreadLocal<BatchValidator> validators;

  public RowRecorder(
      String clusterId,
      RangeTable table,
      BatchRouter router,
      CountsReader counts,
      ShardMeters meters,
      NamespaceDirectory namespaces,
      InstantSource clock,
      ScheduledExecutorService scheduler,
      DeadlineQueue timeouts,
      Runnable onBusyOwner) {
    this.clusterId = clusterId;
    this.table = table;
    this.services = new RecordRound.Services(router, scheduler, timeouts, onBusyOwner);
    this.unchanged = new UnchangedCounts(counts, meters, call -> sendRounds(0, call));
    this.meters = meters;
    this.namespaces = namespaces;
    this.clock = clock;
    this.validators = ThreadLocal.withInitial(() -> new BatchValidator(table));
  }

  /** Records the rows of a request and reports their outcomes. */
  public CompletableFuture<RecordResponse> record(RecordRequest received, Sender sender) {
    RecordRequest request = withBinaryId(received);
    if (sender.hasLeft()) {
      throw notSent(request, Errors.fromProto(BatchResponses.senderLeft().getError()));
    }
    return CompletableFuture.completedFuture(request)
        .thenCompose(this::namespaceOf)
        .whenComplete((namespace, failure) -> {
          if (failure != null) {
            meters.rejected(Errors.reasonOf(Calls.toStatus(failure)), request.getIncrementsCount());
          }
        })
        .thenCompose(namespace -> attempt(request, namespace, sender))
        .thenApply(outcomes -> {
          if (!request.getPartial()) {
            outcomes.failIfRejected();
          }
          return outcomes.response(request.getOutcomesByRow() || request.getPartial());
        });
  }

  /** Maps a request id in text form as an event id is mapped, so a UUID is the same as in REST. */
  private static RecordRequest withBinaryId(RecordRequest request) {
    return request.getRequestId().size() <= REQUEST_ID_BYTES
        ? request
        : request.toBuilder().setRequestId(RowBatches.binaryId(request.getRequestId())).build();
  }

  /** Checks a request as a whole, and finds its namespace. */
  private CompletableFuture<NamespaceDefinition> namespaceOf(RecordRequest request) {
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
          "request_id: "
              + requestId.size()
              + " bytes (expected: 16 bytes, 17 to 128 bytes of text such as a UUID, or none)");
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
    return namespaces
        .find(request.getNamespace(), metrics(request))
        .exceptionallyCompose(failure -> CompletableFuture.failedFuture(notSent(request, failure)));
  }

  private CompletableFuture<RowOutcomes> attempt(
      RecordRequest request, NamespaceDefinition namespace, Sender sender) {
    RecordCall call = RecordCall.of(request, namespace, sender, clock.millis());
    if (request.getRequestId().isEmpty() || call.conversion().onlyReadsQuotas()) {
      // No earlier attempt can have given them another outcome.
      call.conversion().empty().forEach(index -> call.outcomes().count(index, false));
    }
    return (request.getPartial() ? sendRounds(0, call) : sendIfValid(call))
        .thenCompose(sent ->
            call.outcomes().hadPartialAttempt()
                ? attempt(request.toBuilder().setPartial(true).build(), namespace, sender)
                : unchanged.addTo(call).thenApply(done -> call.outcomes()));
  }

  /** Sends the increments that have no outcome. Completes when all have one. */
  private CompletableFuture<Void> sendRounds(int round, RecordCall call) {
    // Only a rejection leaves rows without an outcome, so each round has fewer.
    return call.outcomes().areAllKnown()
        ? CompletableFuture.completedFuture(null)
        : new RecordRound(services, call, round)
            .send(RowBatches.of(call, table, clock.millis()))
            .thenCompose(done -> sendRounds(round + 1, call));
  }

  private CompletableFuture<Void> sendIfValid(RecordCall call) {
    long now = clock.millis();
    List<RangeBatch> parts = RowBatches.of(call, table, now);
    BatchValidator validator = validators.get();
    BatchColumns columns = new BatchColumns();
    Map<RowBatches.Part, BatchViolation> violations = new HashMap<>();
    for (RangeBatch part : parts) {
      BatchViolation violation =
          validator.validate(part.batch().bytes(), columns, call.conversion().namespace(), now);
      if (violation != null && !part.rows().isEmpty()) {
        violations.put(part.part(), violation);
      }
    }
    RecordRound round = new RecordRound(services, call, 0);
    if (violations.isEmpty()) {
      return round.send(parts);
    }
    CompletableFuture<List<RangeBatch>> uncounted =
        call.fingerprint() != 0 ? round.lookUp(parts) : CompletableFuture.completedFuture(parts);
    return uncounted.thenCompose(rest ->
        rejectInvalid(rest, violations, call)
            ? CompletableFuture.completedFuture(null)
            : round.send(rest));
  }

  private static Set<String> metrics(RecordRequest request) {
    if (request.getIncrementsCount() == 1) {
      return Conversion.metrics(request.getIncrements(0));
    }
    Set<String> metrics = new HashSet<>();
    request.getIncrementsList().forEach(increment -> metrics.addAll(Conversion.metrics(increment)));
    return metrics;
  }

  /** The error for a call that failed before any increment was sent. */
  private static StatusRuntimeException notSent(RecordRequest request, Throwable failure) {
    com.google.rpc.Status error = Errors.toProto(Calls.toStatus(failure));
    RowOutcomes outcomes = new RowOutcomes(request, Set.of());
    outcomes.fail(error);
    outcomes.settleOthers(PartResult.outcomeOfRejection(error, request), error);
    return outcomes.failure(error);
  }

  /**
   * Rejects every invalid increment, and returns whether there is one. All others are then skipped.
   */
  private boolean rejectInvalid(
      List<RangeBatch> parts, Map<RowBatches.Part, BatchViolation> violations, RecordCall call) {
    RowOutcomes outcomes = call.outcomes();
    Map<Integer, com.google.rpc.Status> failures = call.conversion().failures();
    com.google.rpc.Status error = null;
    for (RangeBatch part : parts) {
      BatchViolation violation = violations.get(part.part());
      if (violation == null) {
        continue;
      }
      com.google.rpc.Status cause = Errors.toProto(toError(part, violation));
      if (violation.rows().isEmpty()) {
        outcomes.settle(part.rows(), RowOutcome.ROW_OUTCOME_REJECTED, cause);
        meters.rejected(violation.reason(), part.rows().size());
      } else {
        cause = failures.getOrDefault(part.rows().get(violation.rows().get(0).row()), cause);
      }
      error = error == null ? cause : error;
      for (RowViolation row : violation.rows()) {
        int index = part.rows().get(row.row());
        com.google.rpc.Status failure = failures.get(index);
        // After a failed lookup, the increment stays in doubt.
        if (!outcomes.isKnown(index)) {
          ErrorReason reason = failure == null ? row.reason() : Errors.reasonOf(failure);
          meters.rejected(reason, 1);
          outcomes.reject(
              index,
              reason,
              failure == null ? part.inRequest(row.message(), row.row()) : failure.getMessage());
        }
      }
    }
    if (error != null) {
      outcomes.fail(error);
      outcomes.settleOthers(
          RowOutcome.ROW_OUTCOME_LEFT_OUT,
          error.toBuilder()
              .setMessage("skipped because another increment was rejected: " + error.getMessage())
              .build());
    }
    return error != null;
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
