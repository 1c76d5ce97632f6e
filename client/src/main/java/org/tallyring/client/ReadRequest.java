package org.tallyring.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.grpc.Channel;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.Status;
import io.grpc.stub.AbstractStub;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.transport.round.SmallReads;

/**
 * A unary request to the cluster, for blocking or asynchronous execution.
 *
 * @param name the value of the {@code call} tag in metrics
 * @param key the key whose owner is tried first; null to use the bootstrap servers
 * @param call sends the request
 * @param converter converts the response to the result
 * @param attemptLimit the timeout of one attempt at one server
 * @param query equal for the requests that may share a result; null if this one never does
 * @param <R> the response type
 * @param <A> the result type
 */
record ReadRequest<R, A>(
    String name,
    @Nullable ByteString key,
    ReadCall.Attempt<R> call,
    Function<R, A> converter,
    Duration attemptLimit,
    @Nullable Object query) {

  private static final int MAX_BYTES = 4 << 20;
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(5);

  /**
   * A scan may run for 8 s, and stops when its caller leaves. With a shorter timeout, each attempt
   * would start it again.
   */
  private static final Duration SCAN_ATTEMPT_TIMEOUT = Duration.ofSeconds(10);

  /**
   * The top values of an attribute can take any number of scans, each of which the server limits.
   * Probes still move such a query away from a silent server.
   */
  private static final Duration NO_ATTEMPT_TIMEOUT = ChronoUnit.FOREVER.getDuration();

  /** Creates a request with the default timeout per attempt. */
  ReadRequest(
      String name, @Nullable ByteString key, ReadCall.Attempt<R> call, Function<R, A> converter) {
    this(name, key, call, converter, ATTEMPT_TIMEOUT, null);
  }

  /** Creates a request to an aggregator, which may have to scan every range. */
  static <R, A> ReadRequest<R, A> scanning(
      String name, MessageLite query, ReadCall.Attempt<R> call, Function<R, A> converter) {
    return new ReadRequest<>(
        name,
        null,
        call,
        converter,
        query instanceof QueryRequest grouped && grouped.getByCount() > 0
            ? NO_ATTEMPT_TIMEOUT
            : SCAN_ATTEMPT_TIMEOUT,
        SmallReads.isSmall(query) ? null : query);
  }

  /** Returns the same request, whose attempts pass through an interceptor. */
  ReadRequest<R, A> through(ClientInterceptor interceptor) {
    ReadCall.Attempt<R> intercepted =
        (channel, timeout, observer) ->
            call.start(ClientInterceptors.intercept(channel, interceptor), timeout, observer);
    return new ReadRequest<>(name, key, intercepted, converter, attemptLimit, query);
  }

  /** Returns the same request, which also reports the failure of each attempt. */
  ReadRequest<R, A> reportingFailures(Consumer<Throwable> listener) {
    ReadCall.Attempt<R> reporting =
        (channel, timeout, observer) ->
            call.start(
                channel,
                timeout,
                new StreamObserver<>() {
                  @Override
                  public void onNext(R response) {
                    observer.onNext(response);
                  }

                  @Override
                  public void onError(Throwable failure) {
                    listener.accept(failure);
                    observer.onError(failure);
                  }

                  @Override
                  public void onCompleted() {
                    observer.onCompleted();
                  }
                });
    return new ReadRequest<>(name, key, reporting, converter, attemptLimit, query);
  }

  /** A unary method of a gRPC stub. */
  interface Method<S, Q, R> {
    void call(S stub, Q request, StreamObserver<R> observer);
  }

  /**
   * Returns an attempt that calls a stub method with the attempt's timeout.
   *
   * @param stubs creates the stub for a channel
   */
  static <S extends AbstractStub<S>, Q, R> ReadCall.Attempt<R> calling(
      Function<Channel, S> stubs, Method<S, Q, R> method, Q request) {
    if (request instanceof MessageLite message && message.getSerializedSize() > MAX_BYTES) {
      // A server's transport rejects it like an overload, which is retried.
      return (channel, timeout, observer) ->
          observer.onError(
              Errors.of(
                  Status.Code.INVALID_ARGUMENT,
                  ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE,
                  "request: %d bytes (expected: at most 4 MiB; name fewer keys)"
                      .formatted(message.getSerializedSize())));
    }
    return (channel, timeout, observer) ->
        method.call(
            stubs.apply(channel).withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS),
            request,
            observer);
  }
}
