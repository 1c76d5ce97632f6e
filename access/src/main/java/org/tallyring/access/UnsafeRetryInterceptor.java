package org.tallyring.access;

import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;

/** Rejects the {@link UnsafeRetries} of gRPC calls. */
public final class UnsafeRetryInterceptor implements ServerInterceptor {

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    if (!UnsafeRetries.isRetry(
        name -> headers.get(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER)))) {
      return next.startCall(call, headers);
    }
    AbortableCall<Q, R> retry = new AbortableCall<>(call);
    return new SimpleForwardingServerCallListener<>(
        retry.listener(next.startCall(retry, headers), () -> {})) {
      @Override
      public void onMessage(Q message) {
        if (UnsafeRetries.lacksId(message)) {
          retry.abort(UnsafeRetries.rejection());
        } else {
          super.onMessage(message);
        }
      }
    };
  }
}
