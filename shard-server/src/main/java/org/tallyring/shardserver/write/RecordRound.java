package org.tallyring.shardserver.write;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.grpc.Deadline;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.error.LoadShedding;
import org.tallyring.proto.recording.Marks;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.proto.v1.RecordStreamResponse.Outcome;
import org.tallyring.shardserver.engine.batch.ReceivedBatch;
import org.tallyring.shardserver.engine.deduplication.RequestIdentity;
import org.tallyring.shardserver.peer.Calls;
import org.tallyring.shardserver.write.RowBatches.Part;
import org.tallyring.shardserver.write.RowBatches.RangeBatch;

/**
 * Sends the parts of one round of a request, sequentially per range, and records their outcomes.
 * Until the deadline, it retries parts that were definitely not applied, and parts in doubt only if
 * there is a request id.
 */
final class RecordRound {

  private static final long DEFAULT_DEADLINE_SECONDS = 10;
  private static final long RETRY_MILLIS = 50;
  private static final long SHED_RETRY_MILLIS = 200;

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

  private final BatchRouter router;
  private final ScheduledExecutorService scheduler;
  private final Runnable onBusyOwner;
  private final RecordCall call;
  private final ByteString session;
  private final Deadline deadline;
  private final long marginMillis;
  private final Deadline retryDeadline;

  /** The parts that some attempt has counted. Written on the ranges' threads. */
  private final Set<Part> counted = ConcurrentHashMap.newKeySet();

  RecordRound(
      BatchRouter router,
      ScheduledExecutorService scheduler,
      Runnable onBusyOwner,
      RecordCall call,
      int round) {
    this.onBusyOwner = onBusyOwner;
    this.router = router;
    this.scheduler = scheduler;
    this.call = call;
    session = session(call.request().getRequestId(), round);
    deadline =
        Objects.requireNonNullElseGet(
            call.sender().deadline(), () -> Deadline.after(1, TimeUnit.DAYS));
    marginMillis = responseMarginMillis(deadline);
    retryDeadline =
        deadline
            .offset(-marginMillis, TimeUnit.MILLISECONDS)
            .minimum(Deadline.after(DEFAULT_DEADLINE_SECONDS, TimeUnit.SECONDS));
  }

  /** Sends the parts that have no outcome yet. */
  CompletableFuture<Void> send(List<RangeBatch> parts) {
    return exchange(
        parts.stream().filter(part -> !call.outcomes().isKnown(part.increments().get(0))).toList(),
        /* lookup= */ false);
  }

  /** Records what earlier attempts counted, and returns the other parts. Counts nothing. */
  CompletableFuture<List<RangeBatch>> lookUp(List<RangeBatch> parts) {
    return exchange(parts, /* lookup= */ true)
        .thenApply(done -> parts.stream().filter(part -> !counted.contains(part.part())).toList());
  }

  private CompletableFuture<Void> exchange(List<RangeBatch> parts, boolean lookup) {
    Map<Part, PartResult> results = new ConcurrentHashMap<>();
    CompletableFuture<Void> all =
        CompletableFuture.allOf(
                parts.stream()
                    .collect(Collectors.groupingBy(part -> part.part().rangeId()))
                    .values()
                    .stream()
                    .map(ofRange -> sendInOrder(ofRange, lookup, results))
                    .toArray(CompletableFuture[]::new))
            .exceptionally(e -> null);
    if (marginMillis > 0 && !all.isDone()) {
      long remaining = deadline.timeRemaining(TimeUnit.MILLISECONDS) - marginMillis;
      all = all.completeOnTimeout(null, Math.max(0, remaining), TimeUnit.MILLISECONDS);
    }
    return all.thenRun(() -> parts.forEach(part -> write(part, results.get(part.part()), lookup)));
  }

  private void write(RangeBatch part, @Nullable PartResult result, boolean lookup) {
    if (result == null) {
      PartResult.unknown(
              Errors.of(
                  io.grpc.Status.Code.DEADLINE_EXCEEDED,
                  ErrorReason.ERROR_REASON_DEADLINE,
                  "the range did not respond before the deadline"))
          .writeTo(part, call);
    } else if (!result.foundNothing() || !(lookup || part.rows().isEmpty())) {
      result.writeTo(part, call);
    } else if (!lookup) {
      part.increments().forEach(index -> call.outcomes().count(index, false));
    }
  }

  /** Sends the one or two parts of a range. */
  private CompletableFuture<Void> sendInOrder(
      List<RangeBatch> parts, boolean lookup, Map<Part, PartResult> results) {
    RangeBatch first = parts.get(0);
    long sequence =
        RequestIdentity.firstSequence(call.request().getSequence())
            + (counted.contains(first.part().other()) ? 1 : 0);
    ReceivedBatch batch = (lookup ? first.lookup() : first.batch()).withSequence(sequence);
    return attempt(first, batch, Marks.isResent(call.request()))
        .exceptionally(failure -> PartResult.unknown(Calls.toStatus(failure)))
        .thenCompose(result -> {
          List<RangeBatch> rest = new ArrayList<>(parts);
          Part decided =
              rest.remove(rest.size() > 1 && result.countedOtherThan(first) ? 1 : 0).part();
          results.put(decided, result);
          if (result.counts()) {
            counted.add(decided);
          } else if (!rest.isEmpty()) {
            results.put(rest.remove(0).part(), result.skipNext());
          }
          return rest.isEmpty()
              ? CompletableFuture.completedFuture(null)
              : sendInOrder(rest, lookup, results);
        });
  }

  private CompletableFuture<PartResult> attempt(
      RangeBatch part, ReceivedBatch batch, boolean wasInDoubt) {
    return router
        .route(session, batch, call.sender())
        .thenCompose(response -> settle(part, batch, response, wasInDoubt));
  }

  private CompletableFuture<PartResult> settle(
      RangeBatch part, ReceivedBatch batch, RecordStreamResponse response, boolean wasInDoubt) {
    boolean inDoubt = response.getOutcome() == Outcome.OUTCOME_IN_DOUBT;
    // The request is admitted, so a busy owner slows down this server's admissions instead.
    boolean shed = response.hasError() && LoadShedding.isCauseOf(response.getError());
    if (shed) {
      onBusyOwner.run();
    }
    long delayMillis = shed ? SHED_RETRY_MILLIS : RETRY_MILLIS;
    boolean retryable =
        inDoubt
            ? !session.isEmpty()
            : response.getOutcome() == Outcome.OUTCOME_REFUSED
                && (shed || RETRYABLE.contains(Errors.reasonOf(response.getError())));
    if (retryable
        && !call.sender().hasLeft()
        && retryDeadline.timeRemaining(TimeUnit.MILLISECONDS) > delayMillis) {
      CompletableFuture<Void> delay = new CompletableFuture<>();
      // Completing a future cannot throw.
      var _ = scheduler.schedule(() -> delay.complete(null), delayMillis, TimeUnit.MILLISECONDS);
      return delay.thenCompose(elapsed -> attempt(part, batch, wasInDoubt || inDoubt));
    }
    return CompletableFuture.completedFuture(PartResult.of(part, response, wasInDoubt));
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
}
