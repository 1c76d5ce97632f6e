package org.tallyring.aggregator.route;

import com.google.common.collect.Iterables;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.aggregator.route.ShardCalls.Retry;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.transport.call.Tasks;

/** Tries the shards in order until a call succeeds or must not be retried. */
final class Failover<R> {

  /** Calls one shard. A request is {@code resent} if another shard may have received it. */
  interface Attempt<R> {
    CompletableFuture<R> start(String address, boolean resent);
  }

  private final Attempt<R> call;
  private final Retry retry;
  private final Supplier<List<String>> all;
  private final List<String> tried = new ArrayList<>(1);

  /** It names the original caller, whom a later shard must learn too. */
  private final Context context = Context.current();

  private volatile @Nullable Throwable lastRejection;
  private final CompletableFuture<R> result = new CompletableFuture<>();

  private Failover(Attempt<R> call, Retry retry, Supplier<List<String>> all) {
    this.call = call;
    this.retry = retry;
    this.all = all;
  }

  /**
   * Calls one shard, and fails over to others as {@link ShardCalls#toAny} does.
   *
   * @param first null for the first of {@code all}
   * @param all lists the live shards in order. Most calls never need it
   */
  static <R> CompletableFuture<R> inOrder(
      @Nullable String first, Supplier<List<String>> all, Retry retry, Attempt<R> call) {
    Failover<R> failover = new Failover<>(call, retry, all);
    String address = first != null ? first : failover.nextAddress();
    if (address == null) {
      return CompletableFuture.failedFuture(ShardCalls.noShard());
    }
    failover.start(address);
    return failover.result;
  }

  private @Nullable String nextAddress() {
    return Iterables.find(all.get(), address -> !tried.contains(address), null);
  }

  private void start(String address) {
    tried.add(address);
    CompletableFuture<R> attempt = call.start(address, lastRejection != null);
    var _ =
        result.whenComplete((response, failure) -> {
          if (result.isCancelled()) {
            attempt.cancel(false);
          }
        });
    var _ =
        attempt.whenComplete(
            Tasks.guarded(
                (response, failure) -> {
                  if (failure == null) {
                    result.complete(response);
                  } else {
                    failOver(attempt, failure);
                  }
                },
                result::completeExceptionally));
  }

  private void failOver(CompletableFuture<R> attempt, Throwable failure) {
    String next = isRetryable(attempt, failure) && !result.isDone() ? nextAddress() : null;
    if (next == null) {
      result.completeExceptionally(errorToReport(attempt, Errors.unwrap(failure)));
      return;
    }
    if (!wasNeverSent(attempt)) {
      lastRejection = failure;
    }
    context.run(() -> start(next));
  }

  private boolean isRetryable(CompletableFuture<R> attempt, Throwable failure) {
    // During an upgrade, another shard may have a method that this one lacks.
    return wasNeverSent(attempt)
        || Status.fromThrowable(failure).getCode() == Status.Code.UNIMPLEMENTED
        || (retry == Retry.SAFE && isShardUnavailable(failure));
  }

  private static boolean wasNeverSent(CompletableFuture<?> attempt) {
    return attempt instanceof CallFuture<?> future && future.wasNeverSent();
  }

  /** Chooses the error to report. An earlier rejection is more useful than a connection failure. */
  private Throwable errorToReport(CompletableFuture<R> attempt, Throwable last) {
    if (retry == Retry.UNSAFE && attempt instanceof CallFuture<R> future && future.isInDoubt()) {
      return Errors.of(
          Status.Code.UNAVAILABLE,
          ErrorReason.ERROR_REASON_IN_DOUBT,
          "the connection to the shard was lost before it responded; the request may or may not have been applied");
    }
    if (!wasNeverSent(attempt) || Status.fromThrowable(last).getCode() != Status.Code.UNAVAILABLE) {
      return last;
    }
    Throwable rejection = lastRejection;
    return rejection == null ? noneReached() : rejection;
  }

  /** Whether the whole shard is unavailable. Another shard cannot help with an unowned range. */
  private static boolean isShardUnavailable(Throwable failure) {
    if (Status.fromThrowable(failure).getCode() != Status.Code.UNAVAILABLE) {
      return false;
    }
    return switch (Errors.reasonOf(failure)) {
      case ERROR_REASON_UNSPECIFIED, ERROR_REASON_NOT_READY, ERROR_REASON_NO_SESSION -> true;
      default -> false;
    };
  }

  private static StatusRuntimeException noneReached() {
    return Errors.retryable(
        Status.Code.UNAVAILABLE,
        ErrorReason.ERROR_REASON_NOT_READY,
        "no shard can be reached; check that the shards are running",
        ShardCalls.RETRY_DELAY);
  }
}
