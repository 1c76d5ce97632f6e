package org.tallyring.aggregator.collect;

import com.google.common.math.LongMath;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.Comparator;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.aggregator.collect.ShardCalls.CallFuture;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.proto.call.DirectMethods;

/**
 * Calls a shard of this process without gRPC. As over gRPC, a call fails at its deadline and when
 * the shard leaves the cluster. A call that the shard completes at once needs no timer and no other
 * thread. Thread-safe and never blocking.
 */
public final class InProcessShard {
  private record Pending(long dueNanos, long id, Executor executor, CallFuture<?> call) {}

  private final DirectMethods methods;
  private final EventLoop loop;
  private final Supplier<Executor> continuations;
  private final long originNanos;

  /** The loop cannot cancel a timer, so only the earliest deadline has one. */
  private final NavigableSet<Pending> pending =
      new TreeSet<>(Comparator.comparingLong(Pending::dueNanos).thenComparingLong(Pending::id));

  private long timerNanos = Long.MAX_VALUE;
  private long nextId;

  /**
   * Creates the caller's side of a shard's methods.
   *
   * @param continuations chooses, on the calling thread, where a pending call completes. The shard
   *     responds on a range's loop, where a merge would delay increments.
   */
  public InProcessShard(DirectMethods methods, EventLoop loop, Supplier<Executor> continuations) {
    this.methods = methods;
    this.loop = loop;
    this.continuations = continuations;
    originNanos = loop.nanoTime();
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
    var _ =
        response.isDone()
            ? response.whenComplete(call::end)
            : response.whenCompleteAsync(call::end, await(call, nanos));
    return call;
  }

  private synchronized Executor await(CallFuture<?> call, long nanos) {
    Pending added =
        new Pending(LongMath.saturatedAdd(now(), nanos), nextId++, continuations.get(), call);
    pending.add(added);
    var _ = call.whenComplete((response, failure) -> remove(added));
    setTimer();
    return added.executor();
  }

  private synchronized void remove(Pending ended) {
    pending.remove(ended);
  }

  private void setTimer() {
    long due = pending.isEmpty() ? Long.MAX_VALUE : pending.first().dueNanos();
    if (due < timerNanos) {
      timerNanos = due;
      loop.schedule(() -> expire(due), Duration.ofNanos(Math.max(0, due - now())));
    }
  }

  private synchronized void expire(long dueNanos) {
    if (dueNanos == timerNanos) {
      timerNanos = Long.MAX_VALUE;
      failUpTo(Math.max(dueNanos, now()), InProcessShard::timedOut);
      setTimer();
    }
  }

  /** Fails the pending calls as a lost connection would. */
  synchronized void disconnect() {
    failUpTo(
        Long.MAX_VALUE,
        Status.UNAVAILABLE.withDescription("the shard left the cluster before it responded")
            ::asException);
  }

  private void failUpTo(long dueNanos, Supplier<Throwable> failure) {
    while (!pending.isEmpty() && pending.first().dueNanos() <= dueNanos) {
      Pending first = pending.first();
      pending.remove(first);
      first.executor().execute(() -> first.call().onError(failure.get()));
    }
  }

  private static Throwable timedOut() {
    return Status.DEADLINE_EXCEEDED
        .withDescription("the shard did not respond before the deadline")
        .asException();
  }

  private long now() {
    return loop.nanoTime() - originNanos;
  }
}
