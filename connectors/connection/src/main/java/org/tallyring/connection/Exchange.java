package org.tallyring.connection;

import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A bidirectional stream on which each request waits for its response. Not thread-safe.
 *
 * @param <Q> the request type
 * @param <R> the response type
 */
public final class Exchange<Q, R> {

  /** Long enough for the server to store one part of a snapshot. */
  private static final long RESPONSE_TIMEOUT_SECONDS = 120;

  private final HostPort server;
  private final BlockingClientCall<Q, R> call;

  Exchange(HostPort server, BlockingClientCall<Q, R> call) {
    this.server = server;
    this.call = call;
  }

  /**
   * Sends a request and waits for its response.
   *
   * @throws ConnectorException if the call fails or times out
   */
  public R ask(Q message) {
    try {
      R response =
          call.write(message, RESPONSE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
              ? call.read(RESPONSE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
              : null;
      if (response == null) {
        throw Status.UNAVAILABLE.withDescription("the server ended the call").asException();
      }
      return response;
    } catch (StatusException e) {
      throw ErrorAdvice.of(server, e.getStatus().asRuntimeException(e.getTrailers()));
    } catch (TimeoutException e) {
      throw ErrorAdvice.of(server, Status.DEADLINE_EXCEEDED.asRuntimeException());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ConnectorException.failed("interrupted");
    }
  }

  /** Half-closes the stream. */
  public void end() {
    call.halfClose();
  }
}
