package org.tallyring.aggregator.route;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;

/** The result of one call to a shard, and whether the shard may have received it. */
final class CallFuture<R> extends CompletableFuture<R> implements StreamObserver<R> {

  /** The status codes with which a call can end when its connection is lost. */
  private static final Set<Status.Code> CONNECTION_LOSS_CODES =
      Set.of(
          Status.Code.UNAVAILABLE,
          Status.Code.CANCELLED,
          Status.Code.INTERNAL,
          Status.Code.UNKNOWN);

  private final Runnable cancellation;
  private final BooleanSupplier maybeSent;
  private volatile boolean connectionLost;
  private @Nullable R message;

  CallFuture(Runnable cancellation, BooleanSupplier maybeSent) {
    this.cancellation = cancellation;
    this.maybeSent = maybeSent;
  }

  void end(R response, @Nullable Throwable failure) {
    if (failure == null) {
      complete(response);
    } else {
      onError(failure);
    }
  }

  @Override
  public void onNext(R value) {
    message = value;
  }

  /** Whether the failed call certainly did not reach the shard. */
  boolean wasNeverSent() {
    return !maybeSent.getAsBoolean();
  }

  /** Whether the connection was lost after the shard may have received the call. */
  boolean isInDoubt() {
    return connectionLost && !wasNeverSent();
  }

  @Override
  public void onError(Throwable failure) {
    // A shard's errors have a reason, so an error without one comes from the transport.
    connectionLost =
        Errors.reasonOf(failure) == ErrorReason.ERROR_REASON_UNSPECIFIED
            && CONNECTION_LOSS_CODES.contains(Status.fromThrowable(failure).getCode());
    completeExceptionally(Errors.fromProto(Errors.toProto(failure)));
  }

  @Override
  public void onCompleted() {
    if (message == null) {
      onError(
          Status.INTERNAL
              .withDescription("the shard ended the call without a response")
              .asException());
    } else {
      complete(message);
    }
  }

  @Override
  public boolean cancel(boolean mayInterruptIfRunning) {
    boolean cancelled = super.cancel(mayInterruptIfRunning);
    if (cancelled) {
      cancellation.run();
    }
    return cancelled;
  }
}
