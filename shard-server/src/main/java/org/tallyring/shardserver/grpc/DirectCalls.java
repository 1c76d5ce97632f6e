package org.tallyring.shardserver.grpc;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.MessageLite;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.tallyring.access.MethodPolicy;
import org.tallyring.proto.call.DirectMethods.Handler;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.shardserver.admission.BatchResponses;
import org.tallyring.shardserver.admission.Sender;
import org.tallyring.shardserver.loop.Loop;
import org.tallyring.shardserver.peer.Calls;

/**
 * Gives the calls of an aggregator in this process the limits and errors of the RPCs. The
 * aggregator has authorized and admitted the requests. Thread-safe.
 */
final class DirectCalls {
  private static final int MAX_BURST = 256;

  private record Write(int bytes, Runnable start) {}

  private final Executor executor;
  private final Executor serial;

  /** Bounded, because a write stays here after its caller has left. */
  private final BlockingQueue<Write> queue;

  DirectCalls(int maxQueuedWrites, Executor executor) {
    queue = new LinkedBlockingQueue<>(maxQueuedWrites);
    this.executor = executor;
    serial = MoreExecutors.newSequentialExecutor(executor);
  }

  /**
   * The caller's thread only queues a write, because a standalone's append can block on a stalled
   * disk. Small requests that queue up are admitted as one burst, and so share an fsync.
   */
  Handler<RecordRequest, RecordResponse> write(
      BiFunction<RecordRequest, Sender, CompletableFuture<RecordResponse>> recorder) {
    return limited((request, deadline, cancelled) ->
        CompletableFuture.completedFuture(request)
            .thenComposeAsync(
                same -> recorder.apply(request, new Sender(deadline, cancelled)),
                request.getIncrementsCount() > CounterEndpoint.MAX_INLINE_INCREMENTS
                    ? executor
                    : start -> enqueue(new Write(request.getSerializedSize(), start))));
  }

  static <Q extends MessageLite, R> Handler<Q, R> lookup(Function<Q, CompletableFuture<R>> reader) {
    return limited((request, deadline, cancelled) -> reader.apply(request));
  }

  private static <Q extends MessageLite, R> Handler<Q, R> limited(Handler<Q, R> handler) {
    return internal((request, deadline, cancelled) -> {
      if (request.getSerializedSize() > MethodPolicy.MAX_MESSAGE_BYTES) {
        throw Errors.of(
            Status.Code.RESOURCE_EXHAUSTED,
            ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE,
            "request: too large (expected: at most 4 MiB)");
      }
      return handler.start(request, deadline, cancelled);
    });
  }

  /** A call between servers, which is exempt from the limits. */
  static <Q, R> Handler<Q, R> internal(Handler<Q, R> handler) {
    return (request, deadline, cancelled) ->
        CompletableFuture.completedFuture(request)
            .thenCompose(same -> handler.start(request, deadline, cancelled))
            .exceptionally(failure -> {
              throw Errors.unwrap(failure) instanceof RejectedExecutionException
                  ? Errors.of(
                      Status.Code.UNAVAILABLE,
                      ErrorReason.ERROR_REASON_NOT_READY,
                      "the shard is shutting down. Retry")
                  : Calls.toStatus(failure);
            });
  }

  private void enqueue(Write write) {
    if (!queue.offer(write)) {
      throw Errors.fromProto(BatchResponses.overloaded().getError());
    }
    serial.execute(this::startBurst);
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
