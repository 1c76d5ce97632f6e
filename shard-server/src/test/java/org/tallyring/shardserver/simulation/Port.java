package org.tallyring.shardserver.simulation;

import static java.time.Duration.ofSeconds;

import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;

/** The port of a process, which serves calls over {@link Link}s on one thread. */
final class Port {
  private static final Duration TIMEOUT = ofSeconds(5);

  // Shared, because stack traces would dominate the cost of an outage.
  private final Exception timedOut = new TimeoutException("no response");
  private final Exception refused = new ConnectException("connection refused");
  private final Exception reset = new IOException("connection reset");

  final SimulatedProcess process;
  private final SimulatedThread thread;
  private final Set<Call<?>> inFlight = new LinkedHashSet<>();
  private boolean closed;

  Port(SimulatedProcess process) {
    this.process = process;
    this.thread = process.newThread();
  }

  /** Fails current and later calls, as the kernel does for a process that has exited. */
  void close() {
    closed = true;
    List.copyOf(inFlight).forEach(call -> call.respond(null, reset));
  }

  /** Runs a handler in this process, and completes on the caller's thread within 5 s. */
  <T> CompletableFuture<T> call(SimulatedThread caller, Supplier<CompletableFuture<T>> handler) {
    Call<T> call = new Call<>(caller);
    caller.process.linkTo(process).send(() -> call.arrive(handler));
    process.timeline.at(
        caller.process.expiry(TIMEOUT.toNanos()), () -> call.complete(null, timedOut));
    return call.result;
  }

  private final class Call<T> {
    final SimulatedThread caller;
    final CompletableFuture<T> result = new CompletableFuture<>();

    Call(SimulatedThread caller) {
      this.caller = caller;
    }

    void arrive(Supplier<CompletableFuture<T>> handler) {
      if (closed || caller.process.linkTo(process).isRefused()) {
        respond(null, refused);
        return;
      }
      inFlight.add(this);
      thread.execute(() -> {
        var _ = handler.get().whenComplete(this::respond);
      });
    }

    void respond(@Nullable T response, @Nullable Throwable failure) {
      inFlight.remove(this);
      process.linkTo(caller.process).send(() -> complete(response, failure));
    }

    void complete(@Nullable T response, @Nullable Throwable failure) {
      if (!result.isDone()) {
        caller.execute(
            failure == null
                ? () -> result.complete(response)
                : () -> result.completeExceptionally(Errors.unwrap(failure)));
      }
    }
  }
}
