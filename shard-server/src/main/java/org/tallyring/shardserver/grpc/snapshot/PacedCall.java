package org.tallyring.shardserver.grpc.snapshot;

import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.concurrent.TimeUnit;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.shardserver.grpc.peer.Calls;
import org.tallyring.shardserver.grpc.peer.OwnerCalls;

/**
 * A call that is answered by many messages, from a thread that may block: it waits for a caller
 * that reads slowly, and ends when the caller has gone or stalls. To be made before the method that
 * takes the call returns.
 */
final class PacedCall<T> {

  private final ServerCallStreamObserver<T> call;
  private boolean gone;

  PacedCall(ServerCallStreamObserver<T> call) {
    this.call = call;
    call.setOnReadyHandler(this::wake);
    call.setOnCancelHandler(this::cancelled);
  }

  private synchronized void wake() {
    notifyAll();
  }

  private synchronized void cancelled() {
    gone = true;
    notifyAll();
  }

  /**
   * Sends a message, as soon as the caller can take it.
   *
   * @throws StatusRuntimeException if the caller has gone or stalls
   */
  synchronized void send(T message) {
    long giveUpAt = System.nanoTime() + OwnerCalls.STALL_LIMIT.toNanos();
    try {
      while (!gone && !call.isReady()) {
        long left = giveUpAt - System.nanoTime();
        if (left <= 0) {
          throw Errors.of(
              Code.DEADLINE_EXCEEDED,
              ErrorReason.ERROR_REASON_DEADLINE,
              "the caller has read nothing for %d s. Check its disk and network, then retry"
                  .formatted(OwnerCalls.STALL_LIMIT.toSeconds()));
        }
        TimeUnit.NANOSECONDS.timedWait(this, left);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      gone = true;
    }
    if (gone) {
      throw cancellation();
    }
    call.onNext(message);
  }

  /** The error of work that stops because its caller has gone. */
  static StatusRuntimeException cancellation() {
    return Errors.of(
        Code.CANCELLED, ErrorReason.ERROR_REASON_DEADLINE, "the caller cancelled the call");
  }

  /** Sends a message that only says how far it is; a caller that has gone is no reason to stop. */
  synchronized void sendProgress(T message) {
    if (!gone) {
      call.onNext(message);
    }
  }

  /** Ends the call. */
  synchronized void end() {
    if (!gone) {
      call.onCompleted();
    }
  }

  /** Ends the call with an error. */
  synchronized void fail(Throwable failure) {
    if (!gone) {
      call.onError(Calls.toStatus(failure));
    }
  }
}
