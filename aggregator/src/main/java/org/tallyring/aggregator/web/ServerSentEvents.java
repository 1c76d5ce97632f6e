package org.tallyring.aggregator.web;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.tallyring.aggregator.web.http.ResponseStream;
import org.tallyring.aggregator.web.http.RestResponse;

/**
 * The body of an event stream. It takes writes before its response has begun, so that a route can
 * subscribe first, and report a failure of that by the HTTP status. Thread-safe.
 */
final class ServerSentEvents {

  private final CompletableFuture<ResponseStream> begun = new CompletableFuture<>();

  /** Completes after the steps so far, which keeps their order. */
  @GuardedBy("this")
  private CompletableFuture<ResponseStream> steps = begun;

  RestResponse response() {
    // A buffering proxy would hold back the events indefinitely.
    return RestResponse.streamed("text/event-stream", begun::complete)
        .with("x-accel-buffering", "no");
  }

  /** See {@link ResponseStream#write}. */
  void write(byte[] events, Runnable onWritten) {
    add(body -> body.write(events, onWritten));
  }

  void close() {
    add(ResponseStream::close);
  }

  private synchronized void add(Consumer<ResponseStream> step) {
    steps =
        steps.thenApply(body -> {
          step.accept(body);
          return body;
        });
  }
}
