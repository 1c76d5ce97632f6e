package org.tallyring.shardserver.grpc;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallExecutorSupplier;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.tallyring.proto.internal.v1.RangeServiceGrpc;
import org.tallyring.proto.internal.v1.ScanServiceGrpc;
import org.tallyring.proto.round.Scheduler;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.ReadRoundServiceGrpc;

/**
 * Selects the executor for each call. {@code Record}, producer streams and forwarded batches stay
 * on the transport's event loops: they only pass batches to the ranges' loops and never block, and
 * for a small batch a thread switch costs more than the work. So do heartbeats, counts, scans and
 * rounds of reads, which pass on whatever is large. All other calls may sort, copy or serialize a
 * lot, and run on a separate pool.
 */
public final class CallThreads implements ServerCallExecutorSupplier, AutoCloseable {

  /** Matched by name, because {@link CounterBinding} binds its own descriptors. */
  private static final Set<String> ON_EVENT_LOOP =
      Set.of(
          CounterServiceGrpc.getRecordMethod().getFullMethodName(),
          CounterServiceGrpc.getRecordStreamMethod().getFullMethodName(),
          CounterServiceGrpc.getGetCountsMethod().getFullMethodName(),
          ScanServiceGrpc.getScanMethod().getFullMethodName(),
          ReadRoundServiceGrpc.getReadRoundMethod().getFullMethodName(),
          RangeServiceGrpc.getRecordForwardedMethod().getFullMethodName(),
          RangeServiceGrpc.getTellTimeMethod().getFullMethodName());

  private final ExecutorService others;

  public CallThreads(String shardId) {
    others = Executors.newCachedThreadPool(task -> new Thread(task, shardId + "-call"));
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
        var unused = timer.schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
      }
    };
  }

  /** The pool for calls that must not run on an event loop. */
  public Executor others() {
    return others;
  }

  @Override
  public <ReqT, RespT> Executor getExecutor(ServerCall<ReqT, RespT> call, Metadata headers) {
    return ON_EVENT_LOOP.contains(call.getMethodDescriptor().getFullMethodName())
        ? Runnable::run
        : others;
  }

  @Override
  public void close() {
    others.shutdownNow();
  }
}
