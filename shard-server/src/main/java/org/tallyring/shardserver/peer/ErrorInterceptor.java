package org.tallyring.shardserver.peer;

import com.google.protobuf.MessageLite;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;

/**
 * Converts handler exceptions to a status with an ErrorInfo, so that callers never see UNKNOWN.
 *
 * <p>Also rejects messages over {@value #MAX_MESSAGE_BYTES} bytes. The transport's limit is twice
 * as high, because the transport can only reset the stream without an explanation.
 */
public final class ErrorInterceptor implements ServerInterceptor {

  private static final Logger log = LoggerFactory.getLogger(ErrorInterceptor.class);

  /** The largest message that reaches a handler. */
  public static final int MAX_MESSAGE_BYTES = 4 << 20;

  @Override
  public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
      ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
    ServerCall.Listener<ReqT> listener;
    try {
      listener = next.startCall(call, headers);
    } catch (RuntimeException e) {
      close(call, e);
      return new ServerCall.Listener<>() {};
    }
    return new SimpleForwardingServerCallListener<>(listener) {
      private boolean closed;

      @Override
      public void onMessage(ReqT message) {
        if (closed) {
          return;
        }
        guarded(() -> {
          if (message instanceof MessageLite lite) {
            checkSize(lite);
          }
          super.onMessage(message);
        });
      }

      @Override
      public void onHalfClose() {
        if (!closed) {
          guarded(super::onHalfClose);
        }
      }

      @Override
      public void onReady() {
        guarded(super::onReady);
      }

      private void guarded(Runnable step) {
        try {
          step.run();
        } catch (RuntimeException e) {
          close(e);
        }
      }

      private void close(Throwable failure) {
        closed = true;
        ErrorInterceptor.close(call, failure);
      }
    };
  }

  /** Throws MESSAGE_TOO_LARGE if a message exceeds the limit. */
  public static void checkSize(MessageLite message) {
    int bytes = message.getSerializedSize();
    if (bytes > MAX_MESSAGE_BYTES) {
      throw Errors.of(
          Code.RESOURCE_EXHAUSTED,
          ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE,
          "message: " + bytes + " bytes (expected: at most " + MAX_MESSAGE_BYTES + ")");
    }
  }

  /**
   * Whether the caller cancelled the call. Cancellation propagates to downstream calls, and no
   * response can be sent.
   */
  static boolean isCancellation(Throwable failure) {
    return Status.fromThrowable(failure).getCode() == Code.CANCELLED;
  }

  private static void close(ServerCall<?, ?> call, Throwable failure) {
    if (isCancellation(failure)) {
      log.debug("{}: the caller is gone", call.getMethodDescriptor().getFullMethodName(), failure);
    } else if (Errors.reasonOf(failure) == ErrorReason.ERROR_REASON_UNSPECIFIED) {
      log.error("{} failed", call.getMethodDescriptor().getFullMethodName(), failure);
    }
    StatusRuntimeException error = StatusProto.toStatusRuntimeException(Errors.toProto(failure));
    Metadata trailers = error.getTrailers();
    call.close(error.getStatus(), trailers == null ? new Metadata() : trailers);
  }
}
