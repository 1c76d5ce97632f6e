package org.tallyring.aggregator.server;

import com.linecorp.armeria.server.ServiceRequestContext;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import java.util.concurrent.Executor;

/**
 * Defers {@code onReady} of the reflection service to the next turn of the event loop.
 *
 * <p>Armeria may call it from within {@code sendMessage}. The service then responds to its current
 * request again, and the client mistakes the duplicate for the response to its next request.
 */
final class ReflectionReadyDeferral implements ServerInterceptor {
  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    ServerCall.Listener<Q> handler = next.startCall(call, headers);
    if (!ServerReflectionGrpc.SERVICE_NAME.equals(call.getMethodDescriptor().getServiceName())) {
      return handler;
    }
    Executor eventLoop = ServiceRequestContext.current().eventLoop();
    return new SimpleForwardingServerCallListener<>(handler) {
      @Override
      public void onReady() {
        eventLoop.execute(handler::onReady);
      }
    };
  }
}
