package org.tallyring.shardserver.snapshot;

import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.shardserver.peer.Calls;
import org.tallyring.shardserver.peer.OwnerCalls;

/**
 * Sends a response stream from a thread that may block. Applies backpressure, and aborts when the
 * caller cancels or stalls. Must be created before the gRPC handler returns.
 */
final class PacedCall<T> {

  private final ServerCallStreamObserver<T> call;
  private boolean aborted;

  PacedCall(ServerCallStreamObserver<T> call) {
    this.call = call;
    call.setOnReadyHandler(this::wake);
    call.setOnCancelHandler(this::cancelled);
  }

  /** Runs a task that responds to a call on another thread, and then ends the call. */
  static <T> void run(StreamObserver<T> call, Executor executor, Consumer<PacedCall<T>> task) {
    PacedCall<T> paced = new PacedCall<>((ServerCallStreamObserver<T>) call);
    executor.execute(() -> {
      try {
        task.accept(paced);
        paced.end();
      } catch (RuntimeException e) {
        paced.fail(e);
      }
    });
  }

  private synchronized void wake() {
    notifyAll();
  }

  private synchronized void cancelled() {
    aborted = true;
    notifyAll();
  }

  /**
   * Blocks until the caller is ready, then sends the message.
   *
   * @throws StatusRuntimeException if the caller has cancelled or stalls
   */
  synchronized void send(T message) {
    long deadlineNanos = System.nanoTime() + OwnerCalls.STALL_LIMIT.toNanos();
    try {
      while (!aborted && !call.isReady()) {
        long remainingNanos = deadlineNanos - System.nanoTime();
        if (remainingNanos <= 0) {
          throw Errors.of(
              Code.DEADLINE_EXCEEDED,
              ErrorReason.ERROR_REASON_DEADLINE,
              "the caller has read nothing for %d s. Check its disk and network, then retry"
                  .formatted(OwnerCalls.STALL_LIMIT.toSeconds()));
        }
        TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      aborted = true;
    }
    if (aborted) {
      throw cancellation();
    }
    call.onNext(message);
  }

  /** The error for work that stops because the caller cancelled. */
  static StatusRuntimeException cancellation() {
    return Errors.of(
        Code.CANCELLED, ErrorReason.ERROR_REASON_DEADLINE, "the caller cancelled the call");
  }

  /** Sends a progress message without blocking. Does nothing after cancellation. */
  synchronized void sendProgress(T message) {
    if (!aborted) {
      call.onNext(message);
    }
  }

  synchronized void end() {
    if (!aborted) {
      call.onCompleted();
    }
  }

  synchronized void fail(Throwable failure) {
    if (!aborted) {
      call.onError(Calls.toStatus(failure));
    }
  }
}
