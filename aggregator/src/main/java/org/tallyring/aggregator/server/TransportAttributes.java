package org.tallyring.aggregator.server;

import com.linecorp.armeria.server.ServiceRequestContext;
import io.grpc.Attributes;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import javax.net.ssl.SSLSession;

/**
 * Adds the client's address and TLS session to a call, which Armeria omits. The audit log needs the
 * address, and authentication by client certificate needs the session.
 */
final class TransportAttributes implements ServerInterceptor {
  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    ServiceRequestContext context = ServiceRequestContext.current();
    return next.startCall(
        new SimpleForwardingServerCall<>(call) {
          @Override
          public Attributes getAttributes() {
            Attributes.Builder attributes =
                super.getAttributes().toBuilder()
                    .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, context.remoteAddress());
            SSLSession session = context.sslSession();
            if (session != null) {
              attributes.set(Grpc.TRANSPORT_ATTR_SSL_SESSION, session);
            }
            return attributes.build();
          }
        },
        headers);
  }
}
