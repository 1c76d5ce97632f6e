package org.tallyring.shardserver.grpc;

import com.google.common.util.concurrent.MoreExecutors;
import io.grpc.Deadline;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiFunction;
import org.tallyring.access.InFlightCalls;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.shardserver.loop.Loop;
import org.tallyring.shardserver.peer.Calls;
import org.tallyring.shardserver.peer.ErrorInterceptor;

/**
 * Serves {@code Record} to an aggregator in this process, with the limits and errors of the RPC.
 * The aggregator has authorized the request.
 *
 * <p>The caller's thread only queues it, because a standalone's append can block on a stalled disk.
 * Small requests that queue up are admitted as one burst, and so share an fsync. Thread-safe.
 */
final class DirectWrites {

  private static final int MAX_BURST = 256;

  private record Write(int bytes, Runnable start) {}

  private final BiFunction<RecordRequest, Deadline, CompletableFuture<RecordResponse>> recorder;
  private final InFlightCalls calls;
  private final Executor executor;
  private final Executor serial;
  private final BlockingQueue<Write> queue = new LinkedBlockingQueue<>();

  DirectWrites(
      BiFunction<RecordRequest, Deadline, CompletableFuture<RecordResponse>> recorder,
      InFlightCalls calls,
      Executor executor) {
    this.recorder = recorder;
    this.calls = calls;
    this.executor = executor;
    serial = MoreExecutors.newSequentialExecutor(executor);
  }

  /** Throws if a limit rejects the request. */
  CompletableFuture<RecordResponse> record(RecordRequest request, Deadline deadline) {
    ErrorInterceptor.checkSize(request);
    calls.begin();

    CompletableFuture<RecordRequest> started = new CompletableFuture<>();
    CompletableFuture<RecordResponse> result =
        started
            .thenCompose(same -> recorder.apply(request, deadline))
            .handle(
                (response, failure) -> {
                  calls.end();
                  if (failure != null) {
                    throw Calls.toStatus(failure);
                  }
                  return response;
                });
    try {
      Runnable start = () -> started.complete(request);
      if (request.getIncrementsCount() > CounterEndpoint.MAX_INLINE_INCREMENTS) {
        executor.execute(start);
      } else {
        queue.add(new Write(request.getSerializedSize(), start));
        serial.execute(this::startBurst);
      }
    } catch (RejectedExecutionException closed) {
      started.completeExceptionally(
          Errors.of(
              Status.Code.UNAVAILABLE,
              ErrorReason.ERROR_REASON_NOT_READY,
              "the shard is shutting down. Retry"));
    }
    return result;
  }

  private void startBurst() {
    List<Write> burst = new ArrayList<>();
    if (queue.drainTo(burst, MAX_BURST) > 0) {
      Loop.together(
          burst.stream().mapToInt(Write::bytes).sum(),
          () -> burst.forEach(write -> write.start().run()));
    }
  }
}
