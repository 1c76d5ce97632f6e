package org.tallyring.aggregator.grpc;

import com.linecorp.armeria.server.ServiceRequestContext;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.tallyring.aggregator.query.CollectedResponses;
import org.tallyring.proto.call.Tasks;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;

/** Completes a unary call from a future. */
final class UnaryReply {

  /** The timeout of a call without a deadline. */
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);

  private UnaryReply() {}

  /** Responds with the future's outcome. Cancelling the call cancels the future. */
  static <R> void of(CompletableFuture<R> future, StreamObserver<R> observer) {
    if (observer instanceof ServerCallStreamObserver<R> call) {
      call.setOnCancelHandler(() -> future.cancel(false));
    }
    var _ =
        future
            .thenAccept(response -> {
              observer.onNext(response);
              observer.onCompleted();
            })
            .whenComplete((sent, failure) -> {
              if (failure != null && !future.isCancelled()) {
                Tasks.logIfUnexpected(failure);
                observer.onError(Errors.fromProto(Errors.toProto(failure)));
              }
            });
  }

  /**
   * Responds with the response that was kept for a request, or else with the result of its query.
   */
  static <K, R> void of(
      CollectedResponses<K, R> responses,
      K request,
      Supplier<QueryRequest> query,
      Function<QueryResponse, R> conversion,
      StreamObserver<R> observer) {
    LongConsumer maxAge = MaxAge.header();
    R kept = responses.find(request, maxAge);
    if (kept == null) {
      of(responses.run(request, query.get(), timeout(), maxAge, conversion), observer);
    } else {
      observer.onNext(kept);
      observer.onCompleted();
    }
  }

  /** Returns the timeout of the current call. Must run on the thread that handles the call. */
  static Duration timeout() {
    ServiceRequestContext context = ServiceRequestContext.currentOrNull();
    return context == null || context.requestTimeoutMillis() <= 0
        ? DEFAULT_TIMEOUT
        : RequestTimeouts.remaining(context, context.requestTimeoutMillis());
  }
}
