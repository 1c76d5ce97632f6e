package org.tallyring.transport.round;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ReadOutcome;

/**
 * A unary call that is sent in a round if its request is small, and otherwise alone. Its listener
 * gets only the first of its outcome, its deadline and its cancellation. Thread-safe.
 */
final class RoundMember<Q, R> extends ClientCall<Q, R> {
  final Channel channel;
  final CallOptions options;
  private final MethodDescriptor<Q, R> method;
  private final Consumer<RoundMember<Q, R>> join;

  /** Null before the start, and once the call has ended. */
  private final AtomicReference<@Nullable Listener<R>> listener = new AtomicReference<>();

  private final CompletableFuture<Void> cancelled = new CompletableFuture<>();
  private @Nullable Q request;

  RoundMember(
      Channel channel,
      MethodDescriptor<Q, R> method,
      CallOptions options,
      Consumer<RoundMember<Q, R>> join) {
    this.channel = channel;
    this.method = method;
    this.options = options;
    this.join = join;
  }

  @Override
  public void start(Listener<R> listener, Metadata headers) {
    this.listener.set(listener);
  }

  @Override
  public void request(int responses) {
    // The only response is delivered without flow control.
  }

  @Override
  public void sendMessage(Q message) {
    request = message;
  }

  @Override
  public void halfClose() {
    if (SmallReads.isSmall(Objects.requireNonNull(request))) {
      join.accept(this);
    } else {
      var _ = goAlone();
    }
  }

  @Override
  public void cancel(@Nullable String message, @Nullable Throwable cause) {
    fail(Status.CANCELLED.withDescription(message).withCause(cause), new Metadata());
    cancelled.complete(null);
  }

  /** Runs an action when the caller cancels the call, or now if it has. */
  void onCancel(Runnable action) {
    var _ = cancelled.thenRun(action);
  }

  boolean hasEnded() {
    return listener.get() == null;
  }

  Deadline deadline() {
    return Objects.requireNonNull(options.getDeadline());
  }

  ByteString encodedRequest() {
    return ((MessageLite) Objects.requireNonNull(request)).toByteString();
  }

  /** Makes the ordinary call, unless this one has ended. Completes with its end. */
  CompletableFuture<?> goAlone() {
    CompletableFuture<Void> ended = new CompletableFuture<>();
    if (hasEnded()) {
      ended.complete(null);
      return ended;
    }
    Listener<R> alone =
        new Listener<>() {
          private @Nullable R response;

          @Override
          public void onMessage(R message) {
            response = message;
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            ended.complete(null);
            end(status.isOk() ? response : null, status, trailers);
          }
        };
    ClientCall<Q, R> call = call(channel, method, options, Objects.requireNonNull(request), alone);
    onCancel(() -> call.cancel("the caller cancelled the call", null));
    return ended;
  }

  /** Sends a request, outside the context of whichever call this thread is serving. */
  static <Q, R> ClientCall<Q, R> call(
      Channel channel,
      MethodDescriptor<Q, R> method,
      CallOptions options,
      Q request,
      Listener<R> listener) {
    Context previous = Context.ROOT.attach();
    try {
      ClientCall<Q, R> call = channel.newCall(method, options);
      call.start(listener, new Metadata());
      call.request(Rounds.MAX_CALLS);
      call.sendMessage(request);
      call.halfClose();
      return call;
    } finally {
      Context.ROOT.detach(previous);
    }
  }

  /** Ends the call with its outcome in a round. */
  void end(ReadOutcome outcome) {
    if (outcome.hasError()) {
      StatusRuntimeException error = Errors.fromProto(outcome.getError());
      fail(error.getStatus(), Objects.requireNonNull(error.getTrailers()));
      return;
    }
    try {
      R response = SmallReads.decode(method.getResponseMarshaller(), outcome.getResponse());
      end(response, Status.OK, new Metadata());
    } catch (InvalidProtocolBufferException malformed) {
      fail(
          Status.INTERNAL
              .withDescription("the server's response is malformed")
              .withCause(malformed),
          new Metadata());
    }
  }

  void expire() {
    fail(
        Status.DEADLINE_EXCEEDED.withDescription("the server did not respond before the deadline"),
        new Metadata());
  }

  void fail(Status status, Metadata trailers) {
    end(null, status, trailers);
  }

  private void end(@Nullable R response, Status status, Metadata trailers) {
    Listener<R> waiting = listener.getAndSet(null);
    if (waiting != null) {
      if (response != null) {
        waiting.onMessage(response);
      }
      waiting.onClose(status, trailers);
    }
  }
}
