package org.tallyring.console.connection;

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
 * Calls that go without a channel, since setting one up takes longer than most answers.
 *
 * <p>Only questions go this way, and only answers come back by it. Any other end of a call says
 * nothing but that: whoever made it has to make it again over a channel, which does everything and
 * knows what is wrong. Used by one thread.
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

  /** Does all its work when the question is complete. */
  private final class Call<Q, R> extends ClientCall<Q, R> {

    private final MethodDescriptor<Q, R> method;
    private @Nullable Listener<R> caller;
    private @Nullable Q question;

    Call(MethodDescriptor<Q, R> method) {
      this.method = method;
    }

    @Override
    public void start(Listener<R> listener, Metadata headers) {
      caller = listener;
    }

    @Override
    public void sendMessage(Q message) {
      question = message;
    }

    @Override
    public void halfClose() {
      if (caller == null) {
        throw new IllegalStateException("not started");
      }
      R answer;
      try {
        answer = answer();
      } catch (IOException | RuntimeException notThisWay) {
        caller.onClose(Status.UNAVAILABLE.withCause(notThisWay), new Metadata());
        return;
      }
      caller.onMessage(answer);
      caller.onClose(Status.OK, new Metadata());
    }

    private R answer() throws IOException {
      if (question == null
          || !method.isSafe()
          || method.getType() != MethodDescriptor.MethodType.UNARY) {
        throw new IOException(method.getFullMethodName() + " is not a safe unary call");
      }
      try (InputStream message = method.streamRequest(question)) {
        return method.parseResponse(
            new ByteArrayInputStream(
                connection.ask(method.getFullMethodName(), message.readAllBytes())));
      }
    }

    @Override
    public void request(int messages) {}

    @Override
    public void cancel(@Nullable String message, @Nullable Throwable cause) {}
  }
}
