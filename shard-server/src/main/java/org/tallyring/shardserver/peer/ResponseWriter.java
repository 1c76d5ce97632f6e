package org.tallyring.shardserver.peer;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.Status.Code;
import io.grpc.stub.ServerCallStreamObserver;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.rpc.call.Blocking;

/** Sends the response stream of a cold call, with backpressure. Thread-safe. */
public final class ResponseWriter<T> {

  private final ServerCallStreamObserver<T> call;

  /** Completes when the transport can take further messages. */
  @GuardedBy("this")
  private CompletableFuture<Boolean> ready = new CompletableFuture<>();

  @GuardedBy("this")
  private @Nullable T last;

  @GuardedBy("this")
  private boolean ended;

  /** Must be called before the gRPC handler returns. */
  public ResponseWriter(ServerCallStreamObserver<T> call) {
    this.call = call;
    call.setOnReadyHandler(this::wake);
    // Without a handler, a message to a caller that has left would throw.
    call.setOnCancelHandler(() -> {});
  }

  private synchronized void wake() {
    ready.complete(true);
    ready = new CompletableFuture<>();
  }

  /** Blocks until the caller is ready, then sends a message. Throws if the caller has left. */
  public void send(T message) {
    send(message, Blocking.FOREVER);
  }

  /** As {@link #send(Object)}, for a call that holds resources which a stalled caller must free. */
  @SuppressWarnings("ThreadPriorityCheck") // A virtual thread's yield is not a mere hint.
  public void send(T message, Duration stallLimit) {
    Blocking.checkCancelled();
    for (var wait = whenReady(); wait != null; wait = whenReady()) {
      if (!Blocking.isDoneWithin(wait, stallLimit)) {
        throw Errors.of(
            Code.DEADLINE_EXCEEDED,
            ErrorReason.ERROR_REASON_DEADLINE,
            "the caller has read nothing for %d s. Check its disk and network, then retry"
                .formatted(stallLimit.toSeconds()));
      }
    }
    sendProgress(message);
    // Virtual threads are not time-sliced, and a fast caller would never make this one wait.
    Thread.yield();
  }

  /** Returns null if the caller is ready. */
  private synchronized @Nullable CompletableFuture<Boolean> whenReady() {
    return call.isReady() ? null : ready;
  }

  /** Sends one of a few small messages without blocking, unless the caller has left. */
  public synchronized void sendProgress(T message) {
    last = message;
    if (!ended && !call.isCancelled()) {
      call.onNext(message);
    }
  }

  /** The last message so far. */
  public synchronized @Nullable T last() {
    return last;
  }

  /** Ends the call; {@code failure} is null after a success. */
  public synchronized void end(@Nullable Throwable failure) {
    ended = true;
    if (call.isCancelled()) {
      return;
    }
    if (failure == null) {
      call.onCompleted();
    } else {
      call.onError(Calls.toStatus(failure));
    }
  }
}
