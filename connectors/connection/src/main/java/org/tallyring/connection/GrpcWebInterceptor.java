package org.tallyring.connection;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/**
 * Sends calls over gRPC-Web, because setting up a gRPC channel takes longer than most queries.
 *
 * <p>Supports only safe (read-only) unary calls. Any other call, and any failure, ends as
 * UNAVAILABLE. The caller must then retry on a channel, which supports every call and reports the
 * actual error. Not thread-safe.
 */
final class GrpcWebInterceptor implements ClientInterceptor, AutoCloseable {

  private final GrpcWebConnection connection;

  GrpcWebInterceptor(GrpcWebConnection connection) {
    this.connection = connection;
  }

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    return new Call<>(method);
  }

  @Override
  public void close() {
    connection.close();
  }

  /** Performs the whole call synchronously in {@link #halfClose}. */
  private final class Call<Q, R> extends ClientCall<Q, R> {

    private final MethodDescriptor<Q, R> method;
    private @Nullable Listener<R> responseListener;
    private @Nullable Q requestMessage;

    Call(MethodDescriptor<Q, R> method) {
      this.method = method;
    }

    @Override
    public void start(Listener<R> listener, Metadata headers) {
      responseListener = listener;
    }

    @Override
    public void sendMessage(Q message) {
      requestMessage = message;
    }

    @Override
    public void halfClose() {
      if (responseListener == null) {
        throw new IllegalStateException("not started");
      }
      R response;
      try {
        response = response();
      } catch (IOException | RuntimeException failure) {
        responseListener.onClose(Status.UNAVAILABLE.withCause(failure), new Metadata());
        return;
      }
      responseListener.onMessage(response);
      responseListener.onClose(Status.OK, new Metadata());
    }

    private R response() throws IOException {
      if (requestMessage == null
          || !method.isSafe()
          || method.getType() != MethodDescriptor.MethodType.UNARY) {
        throw new IOException(method.getFullMethodName() + " is not a safe unary call");
      }
      try (InputStream message = method.streamRequest(requestMessage)) {
        return method.parseResponse(
            new ByteArrayInputStream(
                connection.call(method.getFullMethodName(), message.readAllBytes())));
      }
    }

    @Override
    public void request(int messages) {}

    @Override
    public void cancel(@Nullable String message, @Nullable Throwable cause) {}
  }
}
