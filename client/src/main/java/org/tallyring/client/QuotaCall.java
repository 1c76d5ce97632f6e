package org.tallyring.client;

import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.tallyring.client.recording.CountedOutcome;
import org.tallyring.client.recording.Row;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.error.LoadShedding;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RowCount;

/**
 * One increment with a quota, from its recording to its result.
 *
 * <p>A call that times out or is cancelled before its first attempt is never sent. After that
 * attempt, its failure is in doubt. A token that is invalid from the start throws, even if the
 * quota fails open.
 */
final class QuotaCall {

  /** Failures that are not retryable, but are no error of the caller either. */
  private static final Set<ErrorReason> SERVER_FAILURES =
      Set.of(
          ErrorReason.ERROR_REASON_TOO_MANY_KEYS,
          ErrorReason.ERROR_REASON_NAMESPACE_FULL,
          ErrorReason.ERROR_REASON_HISTORY_UNAVAILABLE,
          ErrorReason.ERROR_REASON_INTERNAL,
          ErrorReason.ERROR_REASON_UNSPECIFIED);

  private final ClientRuntime runtime;
  private final Row row;
  private final Quota quota;
  private final CountedOutcome outcome;
  private final long shedBefore;
  private final boolean skipped;
  private volatile boolean readWasShed;

  QuotaCall(ClientRuntime runtime, Row row, boolean onlyReads, Quota quota) {
    this.runtime = runtime;
    this.row = row;
    this.quota = quota;
    Arguments.reject(
        ErrorReason.ERROR_REASON_BAD_QUOTA,
        row.kind() == Row.Kind.DELTA && row.time() == Row.UNTIMED
            ? null
            : "increment: has an event time, a value or amounts (expected: only a delta, with a quota)");
    shedBefore = runtime.recorder().shedBatches();
    Row limited = row.withQuota(quota.toRowQuota());
    skipped = runtime.breaker().rejects(this::read);
    outcome =
        skipped || onlyReads
            ? CountedOutcome.unsent(limited)
            : runtime.recorder().recordAndCount(limited);
    if (skipped) {
      outcome.completeExceptionally(
          TallyringException.definite(
              ErrorReason.ERROR_REASON_DEADLINE,
              "not sent, because earlier calls have timed out and no server has responded since"));
    } else if (onlyReads) {
      var _ =
          read(Duration.ofNanos(quota.timeoutNanos()))
              .thenAccept(state -> outcome.complete(state, quota.toRowQuota()))
              .whenComplete((done, failure) -> {
                if (failure != null) {
                  outcome.completeExceptionally(Errors.unwrap(failure));
                }
              });
    }
  }

  private CompletableFuture<RowCount> read(Duration timeout) {
    Reader reader = runtime.reader();
    var request = new CountRequests(reader.namespace()).quota(row, quota);
    return reader.sendInternal(request.reportingFailures(this::readFailed), timeout);
  }

  /** A read that is shed until its deadline would otherwise look like an outage. */
  private void readFailed(Throwable failure) {
    if (LoadShedding.isCauseOf(failure)) {
      readWasShed = true;
      runtime.breaker().responded();
    }
  }

  Decision await() {
    try {
      outcome.get(quota.timeoutNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException undecided) {
      // The result reports it.
    }
    return result();
  }

  CompletableFuture<Decision> future() {
    CompletableFuture<RecordResult> waited = outcome.copy();
    runtime
        .timer()
        .onTimeout(waited, Duration.ofNanos(quota.timeoutNanos()), () -> waited.cancel(false));
    CompletableFuture<Decision> decided = waited.handle((done, failure) -> result());
    // The application's callbacks must block neither the loop nor the timer.
    CompletableFuture<Decision> delivered =
        decided.whenCompleteAsync((result, failure) -> {}, runtime.callbacks());
    var _ =
        delivered.whenComplete((result, failure) -> {
          if (decided.cancel(false)) {
            outcome.cancel(false);
          }
        });
    return delivered;
  }

  private Decision result() {
    if (outcome.cancel(false)) {
      return undecided(runtime.recorder().timeout(row, outcome), /* timedOut= */ true);
    }
    try {
      outcome.join();
    } catch (CompletionException failed) {
      TallyringException cause = (TallyringException) Objects.requireNonNull(failed.getCause());
      return undecided(cause, cause.reason() == ErrorReason.ERROR_REASON_DEADLINE);
    }
    runtime.breaker().responded();
    Optional<Instant> reset =
        outcome.resetMillis() == 0
            ? Optional.empty()
            : Optional.of(Instant.ofEpochMilli(outcome.resetMillis()));
    return new Decision(
        !outcome.isRejected(),
        outcome.count(),
        remaining(outcome.limit().getMaximum(), outcome.count()),
        reset,
        Optional.empty(),
        retryAfter(),
        reset.map(time -> until(time, outcome.limit().getLastMillis())),
        outcome.scale() >= 0 ? outcome.scale() : runtime.scale(row.metric()));
  }

  private Optional<Duration> retryAfter() {
    long millis = outcome.retryAfterMillis();
    return outcome.isRejected() && millis > 0
        ? Optional.of(Duration.ofMillis(millis))
        : Optional.empty();
  }

  /** A span, unless it is 0, bounds the error of the client's wall clock. */
  private static Duration until(Instant reset, long spanMillis) {
    long millis = Math.max(1, reset.toEpochMilli() - Instant.now().toEpochMilli());
    return Duration.ofMillis(spanMillis == 0 ? millis : Math.min(millis, spanMillis));
  }

  /** Saturates, because corrections can make a count very negative. */
  private static long remaining(long maximum, long count) {
    return count >= maximum ? 0 : maximum - count < 0 ? Long.MAX_VALUE : maximum - count;
  }

  private Decision undecided(TallyringException cause, boolean timedOut) {
    if (!cause.isRetryable() && !cause.isInDoubt() && !SERVER_FAILURES.contains(cause.reason())) {
      throw cause;
    }
    // A flood must not switch off the limiter that is there to stop it.
    boolean shed = readWasShed || runtime.recorder().shedBatches() != shedBefore;
    boolean open = quota.failsOpen() && !shed;
    String note = open ? "The quota failed open." : "The quota failed closed.";
    if (skipped || (timedOut && !shed && !runtime.breaker().timedOut(this::read))) {
      runtime.undecided(open).addSilently();
    } else {
      runtime.undecided(open).add(new RecordFailure(row.toIncrement(), cause), 1, note);
    }
    return new Decision(
        open, 0, 0, Optional.empty(), Optional.of(cause), Optional.empty(), Optional.empty(), 0);
  }
}
