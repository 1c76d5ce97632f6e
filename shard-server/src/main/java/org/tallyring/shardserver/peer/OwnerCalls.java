package org.tallyring.shardserver.peer;

import static org.tallyring.rpc.call.Blocking.await;

import com.google.common.collect.Comparators;
import com.google.common.util.concurrent.ListenableFuture;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.RangeServiceGrpc.RangeServiceFutureStub;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.rpc.call.Blocking;
import org.tallyring.shardserver.coordination.ClusterWatch;

/**
 * Calls range owners, including this shard, and retries while a range moves or recovers. The
 * methods block.
 */
public final class OwnerCalls implements AutoCloseable {

  /**
   * How long a snapshot or restore may make no progress. A failover with many ids takes a minute.
   */
  public static final Duration STALL_LIMIT = Duration.ofMinutes(2);

  private static final Duration CALL_LIMIT = Duration.ofSeconds(30);

  /** A restore fills the heads of ranges, so a heap can be full only until they are flushed. */
  private static final Duration FLUSH_WAIT = Duration.ofSeconds(3);

  private static final Duration RETRY_DELAY = Duration.ofMillis(100);

  /**
   * After a second, the pause before a retry is this fraction of the time since the first failure.
   */
  private static final int BACKOFF_DIVISOR = 10;

  /** Enough to keep the bookies busy without starving the write path. */
  private static final int PARALLELISM = 8;

  private final ClusterWatch watch;
  private final PeerChannels peers;
  private volatile boolean closed;

  /** Creates the caller. From now on, every call on these channels fails when its shard does. */
  public OwnerCalls(ClusterWatch watch, PeerChannels peers) {
    this.watch = watch;
    this.peers = peers;
    peers.abortCallsToFailedShards(watch);
  }

  /** Calls the owner of a range. The RPC must be idempotent. */
  public <T> T call(int rangeId, Function<RangeServiceFutureStub, ListenableFuture<T>> rpc) {
    return retry(
        rangeId,
        CALL_LIMIT,
        stub -> rpc.apply(stub.withDeadlineAfter(CALL_LIMIT.toNanos(), TimeUnit.NANOSECONDS)));
  }

  /**
   * As {@link #call}, for work whose duration depends on the data. The owner bounds each of its
   * waits for a bookie, and keepalive pings detect an owner that has stopped.
   */
  public <T> T callWithoutDeadline(
      int rangeId, Function<RangeServiceFutureStub, ListenableFuture<T>> rpc) {
    return retry(rangeId, STALL_LIMIT, rpc);
  }

  /** The limit counts from the first failure, so that a long attempt is retried too. */
  private <T> T retry(
      int rangeId, Duration limit, Function<RangeServiceFutureStub, ListenableFuture<T>> rpc) {
    long firstFailureNanos = 0;
    for (boolean first = true; ; first = false) {
      RuntimeException failure = RangeOwners.unavailable(rangeId);
      Optional<Member> owner = RangeOwners.serving(watch.view(), rangeId);
      if (owner.isPresent()) {
        try {
          return await(Calls.toFuture(rpc.apply(peers.ranges(owner.get().getAddress()))));
        } catch (StatusRuntimeException e) {
          failure = Errors.fromProto(Errors.toProto(e));
          boolean mayAwaitFlush =
              first || System.nanoTime() - firstFailureNanos < FLUSH_WAIT.toNanos();
          if (!isRetryable(failure)
              && !(mayAwaitFlush
                  && Errors.reasonOf(failure) == ErrorReason.ERROR_REASON_TOO_MANY_KEYS)) {
            throw failure;
          }
        }
      }
      if (first) {
        firstFailureNanos = System.nanoTime();
      }
      long failingNanos = System.nanoTime() - firstFailureNanos;
      if (failingNanos >= limit.toNanos() || closed) {
        throw failure;
      }
      Blocking.sleep(
          Comparators.max(RETRY_DELAY, Duration.ofNanos(failingNanos / BACKOFF_DIVISOR)));
    }
  }

  private static boolean isRetryable(RuntimeException failure) {
    Code code = Status.fromThrowable(failure).getCode();
    // If the caller retried instead, each attempt would spend max_rate on the same first ranges.
    return code == Code.UNAVAILABLE
        || Errors.reasonOf(failure) == ErrorReason.ERROR_REASON_NAMESPACE_BUSY
        || Errors.reasonOf(failure) == ErrorReason.ERROR_REASON_NOT_OWNER;
  }

  /**
   * Runs a task for every range, several at once. The first failure cancels the calls in flight,
   * and is thrown when the tasks have ended. Cancelling the current task cancels them too.
   */
  public void forEach(int rangeCount, IntConsumer task) {
    AtomicInteger next = new AtomicInteger();
    AtomicReference<RuntimeException> failure = new AtomicReference<>();
    try (Context.CancellableContext calls = Context.current().withCancellation()) {
      Runnable worker =
          () -> {
            for (int range = next.getAndIncrement();
                range < rangeCount && failure.get() == null;
                range = next.getAndIncrement()) {
              try {
                task.accept(range);
              } catch (RuntimeException e) {
                failure.compareAndSet(null, e);
                calls.cancel(e);
              }
            }
          };
      List<CompletableFuture<@Nullable Void>> workers = new ArrayList<>();
      for (int i = 0; i < Math.min(PARALLELISM, rangeCount); i++) {
        workers.add(Blocking.forkAction(calls.wrap(worker)));
      }
      // The caller may clean up only after the last task.
      Blocking.toCompletion(() -> Blocking.awaitAll(workers));
    }
    RuntimeException first = failure.get();
    if (first != null) {
      throw first;
    }
  }

  /** Ends the retries of work that outlives its caller. */
  @Override
  public void close() {
    closed = true;
  }
}
