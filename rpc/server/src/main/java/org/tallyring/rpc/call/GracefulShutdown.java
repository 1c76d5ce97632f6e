package org.tallyring.rpc.call;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.rpc.call.MethodPolicy.Lifetime;

/**
 * Takes a server out of service in two steps, {@link #begin} and {@link #rejectNewCalls}.
 * Thread-safe.
 */
public final class GracefulShutdown {

  private static final Duration RETRY_DELAY = Duration.ofMillis(250);

  private final Set<Call> endless = ConcurrentHashMap.newKeySet();
  private final AtomicInteger inFlight = new AtomicInteger();
  private final CompletableFuture<Void> idle = new CompletableFuture<>();
  private volatile boolean begun;
  private volatile boolean rejecting;

  GracefulShutdown() {}

  /** Ends the endless calls, and rejects new ones. Other calls are still served. */
  public void begin() {
    begun = true;
    endless.forEach(call -> call.abort(shuttingDown()));
  }

  public boolean hasBegun() {
    return begun;
  }

  /** Rejects new calls. The future completes when the last response has been written. */
  public CompletableFuture<Void> rejectNewCalls() {
    rejecting = true;
    if (inFlight.get() == 0) {
      idle.complete(null);
    }
    return idle;
  }

  /** Tracks a new call until it ends, and throws if it must not start. */
  void add(Call call) {
    Lifetime lifetime = call.policy().lifetime();
    // Both are recorded before their checks, so that no accepted call is missed.
    inFlight.incrementAndGet();
    call.onEnd(this::finished);
    if (lifetime == Lifetime.ENDLESS) {
      endless.add(call);
      call.onEnd(() -> endless.remove(call));
    }
    if (lifetime == Lifetime.ENDLESS ? begun : rejecting && lifetime != Lifetime.PROBE) {
      throw shuttingDown();
    }
  }

  private void finished() {
    if (inFlight.decrementAndGet() == 0 && rejecting) {
      idle.complete(null);
    }
  }

  private static StatusRuntimeException shuttingDown() {
    return Errors.retryable(
        Status.Code.UNAVAILABLE,
        ErrorReason.ERROR_REASON_NOT_READY,
        "the aggregator is shutting down; retry, or use another aggregator",
        RETRY_DELAY);
  }
}
