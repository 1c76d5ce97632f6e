package org.tallyring.shardserver.grpc;

import com.google.protobuf.MessageLite;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Status;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.rpc.call.Blocking;
import org.tallyring.rpc.call.MethodPolicy;
import org.tallyring.shardserver.admission.Sender;
import org.tallyring.shardserver.peer.Calls;
import org.tallyring.shardserver.write.WriteQueue;
import org.tallyring.transport.call.DirectMethods.Handler;

/**
 * Gives the calls of an aggregator in this process the limits and errors of the RPCs. The
 * aggregator has authorized and admitted the requests. Thread-safe.
 */
final class DirectCalls {
  private DirectCalls() {}

  /**
   * As over gRPC, the handler and its calls to peers end at the deadline, or when the caller
   * leaves.
   */
  static <Q, R> Handler<Q, R> cold(Function<Q, R> handler, ScheduledExecutorService timer) {
    return new Handler<>() {
      @Override
      public CompletableFuture<R> start(Q request, Deadline deadline, BooleanSupplier cancelled) {
        try { // A fork keeps the current call, which the audit log names.
          Context.CancellableContext context =
              Context.current().fork().withDeadline(deadline, timer);
          return Blocking.start(context, () -> handler.apply(request));
        } catch (RejectedExecutionException stopping) {
          throw Calls.toStatus(stopping);
        }
      }

      @Override
      public void abandon(CompletableFuture<R> response) {
        response.cancel(false);
      }
    };
  }

  static Handler<RecordRequest, RecordResponse> write(WriteQueue writes) {
    return limited(
        (request, deadline, cancelled) -> writes.record(request, new Sender(deadline, cancelled)));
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
              throw Calls.toStatus(failure);
            });
  }
}
