package org.tallyring.shardserver.write;

import com.google.common.hash.Hashing;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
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
import org.tallyring.transport.call.DeadlineQueue;

/**
 * Sends the parts of one round of a request, sequentially per range, and records their outcomes.
 * Until the deadline, it retries parts that were definitely not applied, and parts in doubt only if
 * there is a request id.
 */
final class RecordRound {

  private static final Duration MAX_RETRY_TIME = Duration.ofSeconds(10);
  private static final Duration RETRY_DELAY = Duration.ofMillis(50);
  private static final Duration SHED_RETRY_DELAY = Duration.ofMillis(200);

  // The time that is reserved before the client's deadline for sending the response.
  private static final Duration MIN_RESPONSE_MARGIN = Duration.ofMillis(1);
  private static final Duration MAX_RESPONSE_MARGIN = Duration.ofMillis(250);

  /** Transient rejections, which are retried. */
  private static final Set<ErrorReason> RETRYABLE =
      EnumSet.of(
          ErrorReason.ERROR_REASON_NOT_OWNER,
          ErrorReason.ERROR_REASON_RANGE_IN_HANDOFF,
          ErrorReason.ERROR_REASON_RANGE_UNAVAILABLE);

  /**
   * What the rounds of a shard share.
   *
   * @param scheduler runs the retries
   * @param onBusyOwner called when an owner sheds a part
   */
  record Services(
      BatchRouter router,
      ScheduledExecutorService scheduler,
      DeadlineQueue timeouts,
      Runnable onBusyOwner) {}

  private final Services services;
  private final RecordCall call;
  private final ByteString session;
  private final long startNanos = System.nanoTime();

  /** The time from the start until the response must be sent. */
  private final long allowedNanos;

  /** The parts that some attempt has counted. */
  @GuardedBy("this")
  private final Set<Part> counted = new HashSet<>();

  RecordRound(Services services, RecordCall call, int round) {
    this.services = services;
    this.call = call;
    session = session(call.request().getRequestId(), round);
    allowedNanos = allowedNanos(call.sender().deadline());
  }

  /** Sends the parts that have no outcome yet. */
  CompletableFuture<Void> send(List<RangeBatch> parts) {
    List<RangeBatch> open = new ArrayList<>(parts);
    open.removeIf(part -> call.outcomes().isKnown(part.increments().getFirst()));
    return new Exchange(open, /* lookup= */ false).start();
  }

  /** Records what earlier attempts counted, and returns the other parts. Counts nothing. */
  CompletableFuture<List<RangeBatch>> lookUp(List<RangeBatch> parts) {
    return new Exchange(parts, /* lookup= */ true)
        .start()
        .thenApply(done -> parts.stream().filter(part -> !hasCounted(part.part())).toList());
  }

  private synchronized boolean hasCounted(Part part) {
    return counted.contains(part);
  }

  private long elapsedNanos() {
    return System.nanoTime() - startNanos;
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

  /** Returns how long to wait before the next attempt; null if the response is final. */
  private @Nullable Duration retryDelay(RecordStreamResponse response) {
    if (!response.hasError()) {
      return null;
    }
    // The request is admitted, so a busy owner slows down this server's admissions instead.
    boolean shed = LoadShedding.isCauseOf(response.getError());
    if (shed) {
      services.onBusyOwner.run();
    }
    Duration delay = shed ? SHED_RETRY_DELAY : RETRY_DELAY;
    boolean retryable =
        response.getOutcome() == Outcome.OUTCOME_IN_DOUBT
            ? !session.isEmpty()
            : shed || RETRYABLE.contains(Errors.reasonOf(response.getError()));
    boolean hasTime =
        elapsedNanos() + delay.toNanos() < Math.min(allowedNanos, MAX_RETRY_TIME.toNanos());
    return retryable && hasTime && !call.sender().hasLeft() ? delay : null;
  }

  /** Sends parts, and ends when each has its result or the time is up. */
  private final class Exchange {
    private final List<RangeBatch> parts;
    private final boolean lookup;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    /** Written on the ranges' threads, under the lock of the round. */
    private final Map<Part, PartResult> results = new HashMap<>();

    Exchange(List<RangeBatch> parts, boolean lookup) {
      this.parts = parts;
      this.lookup = lookup;
    }

    CompletableFuture<Void> start() {
      if (parts.isEmpty()) {
        return CompletableFuture.completedFuture(null);
      }
      DeadlineQueue.Timeout timeout =
          services.timeouts.add(allowedNanos - elapsedNanos(), () -> ended.complete(null));
      Map<Integer, List<RangeBatch>> byRange = new HashMap<>();
      for (RangeBatch part : parts) {
        byRange.computeIfAbsent(part.part().rangeId(), _ -> new ArrayList<>(2)).add(part);
      }
      byRange.values().forEach(this::sendFirst);
      return ended.thenRun(() -> {
        timeout.cancel();
        synchronized (RecordRound.this) {
          parts.forEach(part -> write(part, results.get(part.part()), lookup));
        }
      });
    }

    /** Sends the first of the one or two parts that a range has yet to decide. */
    private void sendFirst(List<RangeBatch> ofRange) {
      RangeBatch first = ofRange.getFirst();
      long sequence =
          RequestIdentity.firstSequence(call.request().getSequence())
              + (hasCounted(first.part().other()) ? 1 : 0);
      ReceivedBatch batch = (lookup ? first.lookup() : first.batch()).withSequence(sequence);
      attempt(ofRange, batch, Marks.isResent(call.request()));
    }

    private void attempt(List<RangeBatch> ofRange, ReceivedBatch batch, boolean wasInDoubt) {
      long waited = TimeUnit.NANOSECONDS.toMillis(elapsedNanos());
      var _ =
          services
              .router
              .route(session, batch.olderBy(waited), call.sender())
              .thenAccept(response -> onResponse(ofRange, batch, response, wasInDoubt))
              .exceptionally(bug -> {
                decide(ofRange, PartResult.unknown(Calls.toStatus(bug)));
                return null;
              });
    }

    private void onResponse(
        List<RangeBatch> ofRange,
        ReceivedBatch batch,
        RecordStreamResponse response,
        boolean wasInDoubt) {
      Duration delay = retryDelay(response);
      if (delay == null) {
        decide(ofRange, PartResult.of(ofRange.getFirst(), response, wasInDoubt));
        return;
      }
      boolean inDoubt = wasInDoubt || response.getOutcome() == Outcome.OUTCOME_IN_DOUBT;
      var _ =
          services.scheduler.schedule(
              () -> attempt(ofRange, batch, inDoubt), delay.toNanos(), TimeUnit.NANOSECONDS);
    }

    private void decide(List<RangeBatch> ofRange, PartResult result) {
      boolean last;
      synchronized (RecordRound.this) {
        boolean other = ofRange.size() > 1 && result.countedOtherThan(ofRange.getFirst());
        Part decided = ofRange.remove(other ? 1 : 0).part();
        results.put(decided, result);
        if (result.counts()) {
          counted.add(decided);
        } else if (!ofRange.isEmpty()) {
          results.put(ofRange.removeFirst().part(), result.skipNext());
        }
        last = results.size() == parts.size();
      }
      if (last) {
        ended.complete(null);
      } else if (!ofRange.isEmpty()) {
        sendFirst(ofRange);
      }
    }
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

  /** The response precedes the deadline, so that the client learns the outcomes known by then. */
  private static long allowedNanos(@Nullable Deadline deadline) {
    if (deadline == null) {
      return Long.MAX_VALUE;
    }
    long remaining = deadline.timeRemaining(TimeUnit.NANOSECONDS);
    return remaining
        - Math.clamp(remaining / 10, MIN_RESPONSE_MARGIN.toNanos(), MAX_RESPONSE_MARGIN.toNanos());
  }
}
