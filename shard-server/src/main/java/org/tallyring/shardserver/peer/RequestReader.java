package org.tallyring.shardserver.peer;

import static org.tallyring.rpc.call.Blocking.await;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.tallyring.rpc.call.Blocking;

/** Reads the request stream of a cold call. The transport gets no message before it is wanted. */
public final class RequestReader<T> implements StreamObserver<T> {

  private final ServerCallStreamObserver<?> call;
  private volatile CompletableFuture<Optional<T>> next = new CompletableFuture<>();

  /** Must be called before the gRPC handler returns. */
  public RequestReader(ServerCallStreamObserver<?> call) {
    this.call = call;
    call.disableAutoRequest();
  }

  /** Blocks for the next message; empty after the last one. For one thread. */
  public Optional<T> read() {
    CompletableFuture<Optional<T>> message = next;
    call.request(1);
    return await(message);
  }

  @Override
  public void onNext(T message) {
    CompletableFuture<Optional<T>> wanted = next;
    next = new CompletableFuture<>();
    wanted.complete(Optional.of(message));
  }

  @Override
  public void onError(Throwable cancelled) {
    next.completeExceptionally(Blocking.cancellation());
  }

  @Override
  public void onCompleted() {
    next.complete(Optional.empty());
  }
}
