package org.tallyring.aggregator.route;

import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.transport.call.DeadlineQueue;
import org.tallyring.transport.call.DirectMethods;
import org.tallyring.transport.call.LocalShard;

/**
 * Calls a shard of this process without gRPC. As over gRPC, a call fails at its deadline and when
 * the shard leaves the cluster. A call that the shard completes at once needs no timer and no other
 * thread. Thread-safe and never blocking.
 */
public final class InProcessShard {
  private final DirectMethods methods;
  private final BooleanSupplier hasSession;
  private final Supplier<Executor> continuations;
  private final DeadlineQueue timeouts;
  private volatile boolean live = true;

  /**
   * Creates the caller's side of a shard's methods.
   *
   * @param continuations chooses, on the calling thread, where a pending call completes. The shard
   *     responds on a range's loop, where a merge would delay increments.
   */
  public InProcessShard(
      DirectMethods methods,
      BooleanSupplier hasSession,
      EventLoop loop,
      Supplier<Executor> continuations) {
    this.methods = methods;
    this.hasSession = hasSession;
    this.continuations = continuations;
    timeouts = new DeadlineQueue(loop::schedule, loop::nanoTime);
  }

  /** See {@link LocalShard#hasSession}. */
  boolean hasSession() {
    return hasSession.getAsBoolean();
  }

  /** Returns null if the method needs gRPC. */
  <Q, R> @Nullable CallFuture<R> call(MethodDescriptor<Q, R> method, Q request, Duration timeout) {
    DirectMethods.Handler<Q, R> handler = methods.find(method);
    if (handler == null) {
      return null;
    }
    CallFuture<R> call = new CallFuture<>(() -> {}, () -> true);
    long nanos = timeout.toNanos();
    CompletableFuture<R> response;
    try {
      response =
          nanos > 0
              ? handler.start(
                  request,
                  Deadline.after(nanos, TimeUnit.NANOSECONDS),
                  call::isCompletedExceptionally)
              : CompletableFuture.failedFuture(timedOut());
    } catch (RuntimeException | Error rejected) {
      response = CompletableFuture.failedFuture(rejected);
    }
    if (response.isDone()) {
      var _ = response.whenComplete(call::end);
    } else {
      CompletableFuture<R> pending = response;
      var _ =
          pending.whenCompleteAsync(call::end, await(call, nanos, () -> handler.abandon(pending)));
    }
    return call;
  }

  private Executor await(CallFuture<?> call, long nanos, Runnable onEnd) {
    Executor executor = continuations.get();
    DeadlineQueue.Timeout timeout =
        timeouts.add(
            nanos,
            () -> {
              Throwable failure = live ? timedOut() : left();
              executor.execute(() -> call.onError(failure));
            });
    var _ =
        call.whenComplete((response, failure) -> {
          timeout.cancel();
          onEnd.run();
        });
    return executor;
  }

  /** Notes whether the shard is in the topology. If it is not, the pending calls fail. */
  void setLive(boolean isLive) {
    live = isLive;
    if (!isLive) {
      timeouts.expireAll();
    }
  }

  private static Throwable left() {
    return Status.UNAVAILABLE
        .withDescription("the shard left the cluster before it responded")
        .asException();
  }

  private static Throwable timedOut() {
    return Status.DEADLINE_EXCEEDED
        .withDescription("the shard did not respond before the deadline")
        .asException();
  }
}
