package org.tallyring.client;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.stub.AbstractStub;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Something that the cluster can be asked, whether somebody waits for the answer or not.
 *
 * @param name what to call it among others
 * @param key whose owner is asked first; null to ask the servers that the client was given
 * @param call sends it
 * @param reading makes of the response what callers see
 * @param attemptLimit the timeout of one attempt at one server
 * @param <R> the response
 * @param <A> the answer
 */
record Question<R, A>(
    String name,
    @Nullable ByteString key,
    ReadCall.Attempt<R> call,
    Function<R, A> reading,
    Duration attemptLimit) {

  private static final Duration ATTEMPT_LIMIT = Duration.ofSeconds(5);

  /** A request with the usual timeout per attempt. */
  Question(
      String name, @Nullable ByteString key, ReadCall.Attempt<R> call, Function<R, A> reading) {
    this(name, key, call, reading, ATTEMPT_LIMIT);
  }

  /** A method of a service. */
  interface Method<S, Q, R> {
    void call(S stub, Q request, StreamObserver<R> answer);
  }

  /**
   * Calls a method.
   *
   * @param stubs makes the stub of its service
   */
  static <S extends AbstractStub<S>, Q, R> ReadCall.Attempt<R> calling(
      Function<Channel, S> stubs, Method<S, Q, R> method, Q request) {
    return (channel, limit, answer) ->
        method.call(
            stubs.apply(channel).withDeadlineAfter(limit.toNanos(), TimeUnit.NANOSECONDS),
            request,
            answer);
  }
}
