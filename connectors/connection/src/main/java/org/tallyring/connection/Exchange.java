package org.tallyring.connection;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.util.Objects;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A bidirectional stream on which each request waits for its response. Not thread-safe.
 *
 * @param <Q> the request type
 * @param <R> the response type
 */
public final class Exchange<Q, R> {

  /** Long enough for the server to store one part of a snapshot. */
  private static final long RESPONSE_TIMEOUT_SECONDS = 120;

  private record Result<R>(@Nullable R response, @Nullable StatusRuntimeException failure) {}

  private final HostPort server;
  private final BlockingQueue<Result<R>> results = new ArrayBlockingQueue<>(16);
  private final StreamObserver<Q> requests;

  Exchange(HostPort server, Function<StreamObserver<R>, StreamObserver<Q>> rpc) {
    this.server = server;
    this.requests = rpc.apply(new Receiver());
  }

  private final class Receiver implements StreamObserver<R> {
    @Override
    public void onNext(R response) {
      results.add(new Result<>(response, null));
    }

    @Override
    public void onError(Throwable failure) {
      results.add(
          new Result<>(
              null,
              new StatusRuntimeException(
                  Status.fromThrowable(failure), Status.trailersFromThrowable(failure))));
    }

    @Override
    public void onCompleted() {
      results.add(
          new Result<>(
              null,
              Status.UNAVAILABLE
                  .withDescription("the server ended the call")
                  .asRuntimeException()));
    }
  }

  /**
   * Sends a request and waits for its response.
   *
   * @throws ConnectorException if the call fails or times out
   */
  public R ask(Q message) {
    requests.onNext(message);
    try {
      Result<R> response = results.poll(RESPONSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
      if (response == null) {
        throw ErrorAdvice.of(server, Status.DEADLINE_EXCEEDED.asRuntimeException());
      }
      if (response.failure() != null) {
        throw ErrorAdvice.of(server, response.failure());
      }
      return Objects.requireNonNull(response.response());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ConnectorException.failed("interrupted");
    }
  }

  /** Half-closes the stream. */
  public void end() {
    requests.onCompleted();
  }
}
