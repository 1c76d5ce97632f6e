package org.tallyring.access;

import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.EncodedStreamRequest;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordStreamRequest;

/**
 * Rejects a write that a gRPC retry or hedging policy has sent again, unless it has an id by which
 * the ranges deduplicate it. gRPC does not mark its transparent retries, whose earlier attempts
 * reached no server.
 */
public final class UnsafeRetryInterceptor implements ServerInterceptor {

  private static final Metadata.Key<String> PREVIOUS_ATTEMPTS =
      Metadata.Key.of("grpc-previous-rpc-attempts", Metadata.ASCII_STRING_MARSHALLER);

  private static final String MESSAGE =
      "gRPC retried a write that has no id, so it could count twice. This attempt did not count, but"
          + " an earlier one may have. Set request_id to 16 random bytes in each Record request, and"
          + " session_id in each batch of RecordStream";

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    String attempts = headers.get(PREVIOUS_ATTEMPTS);
    if (attempts == null || attempts.equals("0")) {
      return next.startCall(call, headers);
    }
    AbortableCall<Q, R> retry = new AbortableCall<>(call);
    return new SimpleForwardingServerCallListener<>(
        retry.listener(next.startCall(retry, headers), () -> {})) {
      @Override
      public void onMessage(Q message) {
        if (lacksId(message)) {
          retry.abort(Errors.invalid(ErrorReason.ERROR_REASON_BAD_SESSION, "request_id", MESSAGE));
        } else {
          super.onMessage(message);
        }
      }
    };
  }

  private static boolean lacksId(Object message) {
    if (message instanceof RecordRequest request) {
      return request.getRequestId().isEmpty()
          && request.getIncrementsList().stream().anyMatch(row -> row.getEventId().isEmpty());
    }
    // Only a response allows `together`, and gRPC retries no call that has had one.
    return (message instanceof RecordStreamRequest batch && batch.getSessionId().isEmpty())
        || (message instanceof EncodedStreamRequest encoded && encoded.getSessionId().isEmpty());
  }
}
