package org.tallyring.access;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.net.InetSocketAddress;
import org.tallyring.proto.credential.ShownToken;
import org.tallyring.proto.v1.RecordStreamResponse;

/** Logs the gRPC calls and batches that are denied. It must run before {@link AuthInterceptor}. */
public final class DeniedCallInterceptor implements ServerInterceptor {
  private final DeniedCallLog log;

  public DeniedCallInterceptor(DeniedCallLog log) {
    this.log = log;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    String authorization = headers.get(ShownToken.AUTHORIZATION);
    return next.startCall(
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void sendMessage(R message) {
            // A shard denies a single batch and leaves the stream open.
            if (message instanceof RecordStreamResponse batch && batch.hasError()) {
              logIfDenied(
                  Status.fromCodeValue(batch.getError().getCode())
                      .withDescription(batch.getError().getMessage()));
            }
            super.sendMessage(message);
          }

          @Override
          public void close(Status status, Metadata trailers) {
            logIfDenied(status);
            super.close(status, trailers);
          }

          private void logIfDenied(Status status) {
            if (status.getCode() != Status.Code.PERMISSION_DENIED
                && status.getCode() != Status.Code.UNAUTHENTICATED) {
              return;
            }
            String method = getMethodDescriptor().getFullMethodName();
            log.add(
                log.callerOf(authorization, getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION)),
                getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)
                        instanceof InetSocketAddress remote
                    ? remote.getAddress().getHostAddress()
                    : "",
                method.substring(method.lastIndexOf('.') + 1),
                status);
          }
        },
        headers);
  }
}
