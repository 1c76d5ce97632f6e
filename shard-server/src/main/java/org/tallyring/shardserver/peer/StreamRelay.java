package org.tallyring.shardserver.peer;

import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.ServerCallStreamObserver;
import org.jspecify.annotations.Nullable;

/**
 * Relays another shard's response stream to a caller, one message at a time for backpressure. The
 * forwarded call runs in the caller's context, so cancellation propagates.
 */
public final class StreamRelay<Q, R> implements ClientResponseObserver<Q, R> {

  private final ServerCallStreamObserver<R> call;
  private @Nullable ClientCallStreamObserver<Q> owner;
  private boolean requested = true;

  /** Must be called before the gRPC handler returns. */
  public StreamRelay(ServerCallStreamObserver<R> call) {
    this.call = call;
    call.setOnReadyHandler(this::requestNext);
    call.setOnCancelHandler(() -> {});
  }

  @Override
  public void beforeStart(ClientCallStreamObserver<Q> stream) {
    synchronized (this) {
      owner = stream;
    }
    stream.disableAutoRequestWithInitial(1);
  }

  private void requestNext() {
    ClientCallStreamObserver<Q> stream;
    synchronized (this) {
      if (requested || owner == null || !call.isReady()) {
        return;
      }
      requested = true;
      stream = owner;
    }
    // An owner in this process takes its own lock for a request, and holds it while it sends.
    stream.request(1);
  }

  @Override
  public void onNext(R message) {
    call.onNext(message);
    synchronized (this) {
      requested = false;
    }
    requestNext();
  }

  @Override
  public void onError(Throwable failure) {
    if (!call.isCancelled()) {
      call.onError(Calls.toStatus(failure));
    }
  }

  @Override
  public void onCompleted() {
    call.onCompleted();
  }
}
