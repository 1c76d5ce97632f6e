package org.tallyring.shardserver.peer;

import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.common.util.concurrent.MoreExecutors;
import io.grpc.Status;
import io.grpc.Status.Code;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.shardserver.coordination.CoordinationException;
import org.tallyring.shardserver.engine.counts.CountOverflowException;
import org.tallyring.shardserver.engine.counts.KeysNotHeldException;

/** Adapts gRPC observers, futures and errors to {@link CompletableFuture} and API errors. */
public final class Calls {

  private static final Logger log = LoggerFactory.getLogger(Calls.class);

  /** The suggested retry delay while ZooKeeper is unreachable. */
  private static final Duration STORE_DELAY = Duration.ofMillis(200);

  private Calls() {}

  /** Completes a unary call with the future's result or failure. */
  public static <T> void respond(StreamObserver<T> call, CompletableFuture<T> result) {
    var _ =
        result
            .thenAccept(response -> {
              call.onNext(response);
              call.onCompleted();
            })
            .whenComplete((sent, failure) -> {
              if (failure != null) {
                call.onError(toStatus(failure));
              }
            });
  }

  public static <T> CompletableFuture<T> toFuture(ListenableFuture<T> call) {
    CompletableFuture<T> future = new CompletableFuture<>();
    Futures.addCallback(
        call,
        new FutureCallback<T>() {
          @Override
          public void onSuccess(@Nullable T result) {
            future.complete(result);
          }

          @Override
          public void onFailure(Throwable failure) {
            future.completeExceptionally(failure);
          }
        },
        MoreExecutors.directExecutor());
    return future;
  }

  /** Maps a coordination failure of the future to a retryable UNAVAILABLE error. */
  public static <T> CompletableFuture<T> mapStoreFailure(CompletableFuture<T> result) {
    return result.exceptionallyCompose(
        failure -> CompletableFuture.failedFuture(toApiError(Errors.unwrap(failure))));
  }

  /** Converts a failure to the status for the caller, and logs unexpected failures. */
  public static RuntimeException toStatus(Throwable thrown) {
    Throwable failure = toApiError(Errors.unwrap(thrown));
    if (Errors.reasonOf(failure) == ErrorReason.ERROR_REASON_UNSPECIFIED
        && Status.fromThrowable(failure).getCode() != Status.Code.CANCELLED) {
      log.error("call failed", failure);
    }
    return StatusProto.toStatusRuntimeException(Errors.toProto(failure));
  }

  /** Maps the exceptions of the engine, the coordination and stopped executors to API errors. */
  private static Throwable toApiError(Throwable failure) {
    if (failure instanceof CoordinationException) {
      log.info("Cannot reach ZooKeeper ({})", failure.toString());
      return Errors.retryable(
          Code.UNAVAILABLE,
          ErrorReason.ERROR_REASON_NO_SESSION,
          "ZooKeeper did not respond. Check that it is reachable, then retry",
          STORE_DELAY);
    }
    if (failure instanceof RejectedExecutionException) {
      return Errors.of(
          Code.UNAVAILABLE,
          ErrorReason.ERROR_REASON_NOT_READY,
          "the shard is shutting down. Retry");
    }
    if (failure instanceof CountOverflowException) {
      return Errors.of(
          Code.OUT_OF_RANGE,
          ErrorReason.ERROR_REASON_COUNT_OVERFLOW,
          String.valueOf(failure.getMessage()));
    }
    if (failure instanceof KeysNotHeldException) {
      return Errors.of(
          Code.FAILED_PRECONDITION,
          ErrorReason.ERROR_REASON_BAD_STRATEGY,
          String.valueOf(failure.getMessage()));
    }
    return failure;
  }
}
