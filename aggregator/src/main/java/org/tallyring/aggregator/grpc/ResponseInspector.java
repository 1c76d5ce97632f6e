package org.tallyring.aggregator.grpc;

import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.util.function.Consumer;

/** Passes each response of a shard to a callback before forwarding it. */
final class ResponseInspector<Q, R> implements ClientResponseObserver<Q, R> {

  private final ClientResponseObserver<Q, R> next;
  private final Consumer<R> inspector;

  ResponseInspector(ClientResponseObserver<Q, R> next, Consumer<R> inspector) {
    this.next = next;
    this.inspector = inspector;
  }

  @Override
  public void beforeStart(ClientCallStreamObserver<Q> call) {
    next.beforeStart(call);
  }

  @Override
  public void onNext(R response) {
    inspector.accept(response);
    next.onNext(response);
  }

  @Override
  public void onError(Throwable failure) {
    next.onError(failure);
  }

  @Override
  public void onCompleted() {
    next.onCompleted();
  }
}
