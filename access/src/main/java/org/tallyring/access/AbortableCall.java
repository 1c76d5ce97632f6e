package org.tallyring.access;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;

/**
 * A gRPC call that an interceptor can end from any thread. The handler sees a cancellation, so it
 * releases what it holds as if the client had left.
 *
 * @param <Q> the request type
 * @param <R> the response type
 */
public final class AbortableCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
  private volatile boolean aborted;
  private boolean closed;

  /** Wraps a call whose handler has not started. */
  public AbortableCall(ServerCall<Q, R> call) {
    super(call);
  }

  /** Ends the call with an error, unless it has ended. */
  public void abort(StatusRuntimeException error) {
    synchronized (this) {
      if (closed) {
        return;
      }
      aborted = true;
      closed = true;
    }
    // Outside the lock: closing may call the handler, which sends while it holds its own locks.
    Metadata trailers = error.getTrailers();
    super.close(error.getStatus(), trailers == null ? new Metadata() : trailers);
  }

  @Override
  public synchronized void sendHeaders(Metadata headers) {
    if (!aborted) {
      super.sendHeaders(headers);
    }
  }

  @Override
  public synchronized void sendMessage(R message) {
    if (!aborted) {
      super.sendMessage(message);
    }
  }

  @Override
  public void close(Status status, Metadata trailers) {
    synchronized (this) {
      if (aborted) {
        return;
      }
      closed = true;
    }
    super.close(status, trailers);
  }

  @Override
  public boolean isReady() {
    return !aborted && super.isReady();
  }

  @Override
  public boolean isCancelled() {
    return aborted || super.isCancelled();
  }

  /**
   * Wraps the handler's listener.
   *
   * @param onEnd runs when the call is over, for any reason
   */
  public Listener<Q> listener(Listener<Q> handler, Runnable onEnd) {
    return new SimpleForwardingServerCallListener<>(handler) {
      @Override
      public void onMessage(Q message) {
        if (!aborted) {
          super.onMessage(message);
        }
      }

      @Override
      public void onHalfClose() {
        if (!aborted) {
          super.onHalfClose();
        }
      }

      @Override
      public void onComplete() {
        onEnd.run();
        if (aborted) {
          super.onCancel();
        } else {
          super.onComplete();
        }
      }

      @Override
      public void onCancel() {
        onEnd.run();
        super.onCancel();
      }
    };
  }
}
