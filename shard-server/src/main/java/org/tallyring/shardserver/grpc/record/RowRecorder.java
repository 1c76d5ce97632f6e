package org.tallyring.shardserver.grpc.record;

import com.google.protobuf.ByteString;
import io.grpc.Deadline;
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
import org.tallyring.proto.time.EpochUnits;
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
 * Records increments given row by row.
 *
 * <p>The request id is the session of which the parts of the request in a range are the only
 * batches, sent one after the other: what makes retries of streams exactly-once makes the retry of
 * a request so, too. While the deadline lasts, parts that were definitely not applied are tried
 * again here; those in doubt only when there is a request id.
 *
 * <p>All parts are validated before the first is sent, so an invalid increment changes nothing. A
 * part in which its range refuses an increment is left out as a whole, and so is the next part of
 * that range. To send the rest would take the number that the part has in the session, and when the
 * request is repeated, the whole part would be taken for what was applied under it.
 */
public final class RowRecorder {

  private static final int MAX_INCREMENTS = 10_000;
  private static final int REQUEST_ID_BYTES = 16;
  private static final long DEFAULT_DEADLINE_SECONDS = 10;
  private static final long RETRY_MILLIS = 50;

  /** How long before a caller's deadline he gets his answer at the latest. */
  private static final long MOST_MILLIS_FOR_ANSWER = 250;

  /** Nobody listens for so long: the caller has set no deadline. */
  private static final long NO_DEADLINE_MILLIS = TimeUnit.HOURS.toMillis(1);

  /** Refusals that pass by themselves. */
  private static final Set<ErrorReason> PASSING =
      EnumSet.of(
          ErrorReason.ERROR_REASON_NOT_OWNER,
          ErrorReason.ERROR_REASON_RANGE_IN_HANDOFF,
          ErrorReason.ERROR_REASON_RANGE_UNAVAILABLE);

  private final RangeTable table;
  private final BatchRouter router;
  private final NamespaceDirectory namespaces;
  private final InstantSource clock;
  private final ScheduledExecutorService scheduler;

  /** Records through a router. */
  public RowRecorder(
      RangeTable table,
      BatchRouter router,
      NamespaceDirectory namespaces,
      InstantSource clock,
      ScheduledExecutorService scheduler) {
    this.table = table;
    this.router = router;
    this.namespaces = namespaces;
    this.clock = clock;
    this.scheduler = scheduler;
  }

  /** Records the rows of a call and answers what became of each. */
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
    Set<String> metrics = new HashSet<>();
    request.getIncrementsList().forEach(increment -> metrics.add(increment.getMetric()));
    return namespaces
        .find(request.getNamespace(), metrics)
        .exceptionallyCompose(failure -> CompletableFuture.failedFuture(notSent(request, failure)))
        .thenCompose(namespace -> record(request, namespace, callDeadline));
  }

  private CompletableFuture<RecordResponse> record(
      RecordRequest request, NamespaceDefinition namespace, Deadline callDeadline) {
    RowOutcomes outcomes = new RowOutcomes(request.getIncrementsCount());
    long now = clock.millis();
    List<RangeBatch> parts =
        RowBatches.of(
            namespace.getName(), MinorUnits.convert(request, namespace, outcomes), table, now);
    refuseInvalid(request, parts, namespace, now, outcomes);
    if (outcomes.error() != null) {
      return CompletableFuture.completedFuture(outcomes.answer(request.getOutcomesByRow()));
    }
    long forAnswer = millisForAnswer(callDeadline);
    Deadline retries =
        callDeadline
            .offset(-forAnswer, TimeUnit.MILLISECONDS)
            .minimum(Deadline.after(DEFAULT_DEADLINE_SECONDS, TimeUnit.SECONDS));
    Map<Integer, CompletableFuture<PartResult>> latest = new HashMap<>();
    List<CompletableFuture<PartResult>> answers = new ArrayList<>();
    for (RangeBatch part : parts) {
      int rangeId = part.batch().rangeId();
      CompletableFuture<PartResult> before = latest.get(rangeId);
      CompletableFuture<PartResult> answer =
          before == null
              ? send(request.getRequestId(), part, retries, false)
              : before.thenCompose(
                  done ->
                      done.counts()
                          ? send(request.getRequestId(), part, retries, false)
                          : CompletableFuture.completedFuture(done.forTheNext()));
      latest.put(rangeId, answer);
      answers.add(answer);
    }
    CompletableFuture<Void> all =
        CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
            .exceptionally(defect -> null);
    if (forAnswer > 0 && !all.isDone()) {
      long left = callDeadline.timeRemaining(TimeUnit.MILLISECONDS) - forAnswer;
      all.completeOnTimeout(null, Math.max(0, left), TimeUnit.MILLISECONDS);
    }
    return all.thenApply(
        done -> {
          for (int i = 0; i < parts.size(); i++) {
            answerOf(answers.get(i)).writeTo(parts.get(i), request, outcomes);
          }
          return outcomes.answer(request.getOutcomesByRow());
        });
  }

  /**
   * How long before a call's deadline its answer must go out, so that the caller learns what is
   * settled by then; 0 if he has set no deadline.
   */
  private static long millisForAnswer(Deadline deadline) {
    long left = deadline.timeRemaining(TimeUnit.MILLISECONDS);
    return left >= NO_DEADLINE_MILLIS
        ? 0
        : Math.max(1, Math.min(left / 10, MOST_MILLIS_FOR_ANSWER));
  }

  /** What is known of a part now. */
  private static PartResult answerOf(CompletableFuture<PartResult> part) {
    if (!part.isDone()) {
      return PartResult.unknown(
          Errors.of(
              io.grpc.Status.Code.DEADLINE_EXCEEDED,
              ErrorReason.ERROR_REASON_DEADLINE,
              "the range did not respond before the deadline"));
    }
    return part.exceptionally(defect -> PartResult.unknown(Calls.toStatus(defect))).join();
  }

  /** The error of a call none of whose increments has been sent. */
  private static StatusRuntimeException notSent(RecordRequest request, Throwable failure) {
    com.google.rpc.Status error = Errors.toProto(Calls.toStatus(failure));
    RowOutcomes outcomes = new RowOutcomes(request.getIncrementsCount());
    outcomes.fail(error);
    outcomes.settleOthers(PartResult.outcomeOfRefused(error, request), error);
    return outcomes.failure(error);
  }

  /** Names every invalid increment; if there is one, all others are left out. */
  private void refuseInvalid(
      RecordRequest request,
      List<RangeBatch> parts,
      NamespaceDefinition namespace,
      long now,
      RowOutcomes outcomes) {
    BatchValidator validator = new BatchValidator(table);
    BatchColumns columns = new BatchColumns();
    for (RangeBatch part : parts) {
      BatchViolation violation = validator.validate(part.batch().bytes(), columns, namespace, now);
      if (violation == null) {
        continue;
      }
      com.google.rpc.Status error = Errors.toProto(refusal(part, violation));
      outcomes.fail(error);
      for (RowViolation row : violation.rows()) {
        outcomes.reject(
            part.rows().get(row.row()), row.reason(), part.inRequest(row.message(), row.row()));
      }
      if (violation.rows().isEmpty()) {
        outcomes.settle(part.rows(), RowOutcome.ROW_OUTCOME_REJECTED, error);
      }
    }
    if (!request.getAllowEarly1970()) {
      refuseSeconds(request.getIncrementsList(), outcomes);
    }
    com.google.rpc.Status error = outcomes.error();
    if (error != null) {
      outcomes.settleOthers(
          RowOutcome.ROW_OUTCOME_LEFT_OUT,
          error.toBuilder()
              .setMessage("skipped because another increment was rejected: " + error.getMessage())
              .build());
    }
  }

  /** Refuses event times that were most likely given in seconds. */
  private static void refuseSeconds(List<Increment> increments, RowOutcomes outcomes) {
    for (int i = 0; i < increments.size(); i++) {
      long time = increments.get(i).getEventTimeMillis();
      if (EpochUnits.looksLikeSeconds(time) && !outcomes.isKnown(i)) {
        String field = "increments[" + i + "].event_time_millis";
        String message =
            field
                + ": "
                + time
                + " "
                + EpochUnits.mistaken(time)
                + " (expected: milliseconds since 1970-01-01T00:00:00Z)";
        outcomes.reject(i, ErrorReason.ERROR_REASON_BAD_EVENT_TIME, message);
        outcomes.fail(
            Errors.toProto(
                Errors.invalid(ErrorReason.ERROR_REASON_BAD_EVENT_TIME, field, message)));
      }
    }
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
    boolean passing =
        inDoubt
            ? !requestId.isEmpty()
            : response.getOutcome() == Outcome.OUTCOME_REFUSED
                && PASSING.contains(Errors.reasonOf(response.getError()));
    if (passing && deadline.timeRemaining(TimeUnit.MILLISECONDS) > RETRY_MILLIS) {
      Executor later = task -> scheduler.schedule(task, RETRY_MILLIS, TimeUnit.MILLISECONDS);
      return CompletableFuture.supplyAsync(
              () -> send(requestId, part, deadline, wasInDoubt || inDoubt), later)
          .thenCompose(sent -> sent);
    }
    return CompletableFuture.completedFuture(PartResult.of(part, response, wasInDoubt));
  }

  private static StatusRuntimeException refusal(RangeBatch part, BatchViolation violation) {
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
