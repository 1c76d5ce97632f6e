package org.tallyring.shardserver.grpc;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallExecutorSupplier;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.tallyring.rpc.call.MethodPolicies;
import org.tallyring.shardserver.loop.Loop;
import org.tallyring.transport.round.Scheduler;

/**
 * Selects the executor for each call. Those whose policy allows it stay on the transport's event
 * loops. All other calls may sort, copy or serialize a lot, and run on a separate pool. It only
 * decodes the request of a cold call, whose handler gets a virtual thread.
 *
 * <p>A shard without heartbeats also does a range's small tasks on the event loop, because a thread
 * switch costs more than the work. In a cluster, that work would make a busy shard look dead.
 */
public final class CallThreads implements ServerCallExecutorSupplier, AutoCloseable {

  private static final int THREADS = Math.max(4, Runtime.getRuntime().availableProcessors());

  private final Executor eventLoop;

  /** Each queued task belongs to a call in flight, and those are limited. */
  private final ThreadPoolExecutor others;

  public CallThreads(String shardId, boolean hasHeartbeats) {
    eventLoop = hasHeartbeats ? Loop::together : Runnable::run;
    others =
        new ThreadPoolExecutor(
            THREADS,
            THREADS,
            1,
            TimeUnit.MINUTES,
            new LinkedBlockingQueue<>(),
            task -> new Thread(task, shardId + "-call"));
    others.allowCoreThreadTimeOut(true);
  }

  /** Runs tasks on the calling thread, and delayed ones on a timer. */
  static Scheduler direct(ScheduledExecutorService timer) {
    return new Scheduler() {
      @Override
      public void execute(Runnable task) {
        task.run();
      }

      @Override
      public void schedule(Runnable task, Duration delay) {
        var _ = timer.schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
      }
    };
  }

  /** The pool for calls that must not run on an event loop. */
  public Executor others() {
    return others;
  }

  @Override
  public <ReqT, RespT> Executor getExecutor(ServerCall<ReqT, RespT> call, Metadata headers) {
    return MethodPolicies.of(call.getMethodDescriptor()).onEventLoop() ? eventLoop : others;
  }

  @Override
  public void close() {
    others.shutdownNow();
  }
}
