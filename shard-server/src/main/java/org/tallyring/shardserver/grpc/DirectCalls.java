package org.tallyring.shardserver.grpc;

import com.google.protobuf.MessageLite;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tallyring.access.AuditInterceptor;
import org.tallyring.access.MethodPolicy;
import org.tallyring.proto.call.DirectMethods.Handler;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.shardserver.admission.Sender;
import org.tallyring.shardserver.peer.Calls;
import org.tallyring.shardserver.write.WriteQueue;

/**
 * Gives the calls of an aggregator in this process the limits and errors of the RPCs. The
 * aggregator has authorized and admitted the requests. Thread-safe.
 */
final class DirectCalls {
  private final Executor executor;
  private final ScheduledExecutorService scheduler;
  private final @Nullable AuditInterceptor audit;

  /**
   * Prepares the admin calls.
   *
   * @param executor runs their handlers
   * @param audit null if audit logging is disabled
   */
  DirectCalls(
      Executor executor, ScheduledExecutorService scheduler, @Nullable AuditInterceptor audit) {
    this.executor = executor;
    this.scheduler = scheduler;
    this.audit = audit;
  }

  /** As in gRPC, the calls that the handler makes to peers end with it, and at its deadline. */
  <Q, R> Handler<Q, R> admin(
      MethodDescriptor<Q, R> method, Function<Q, CompletableFuture<R>> handler) {
    Handler<Q, R> started =
        internal((request, deadline, cancelled) -> {
          Context.CancellableContext context = Context.ROOT.withDeadline(deadline, scheduler);
          return CompletableFuture.completedFuture(request)
              .thenComposeAsync(handler, context.fixedContextExecutor(executor))
              .whenComplete((response, failure) -> context.close());
        });
    return audit == null ? started : audit.around(method, started);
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
              throw Errors.unwrap(failure) instanceof RejectedExecutionException
                  ? Errors.of(
                      Status.Code.UNAVAILABLE,
                      ErrorReason.ERROR_REASON_NOT_READY,
                      "the shard is shutting down. Retry")
                  : Calls.toStatus(failure);
            });
  }
}
