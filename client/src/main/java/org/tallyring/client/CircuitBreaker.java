package org.tallyring.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;

/**
 * Lets quota calls fail at once during an outage. It is open only while a probe is in flight, so no
 * call fails on old knowledge. A probe reads the quota of the latest call, so that one unavailable
 * range does not keep it open for the others. Thread-safe.
 */
final class CircuitBreaker {

  private static final int TIMEOUTS = 3;
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(1);

  /** The probes end when there has been no call for this long. */
  private static final Duration IDLE = Duration.ofSeconds(30);

  private final LongSupplier nanos;

  @GuardedBy("this")
  private int timeouts;

  @GuardedBy("this")
  private long calledAt;

  /** Null while no probe is in flight. */
  @GuardedBy("this")
  private @Nullable Function<Duration, CompletableFuture<?>> probe;

  CircuitBreaker(LongSupplier nanos) {
    this.nanos = nanos;
  }

  /** Whether a call must fail at once. */
  synchronized boolean rejects(Function<Duration, CompletableFuture<?>> read) {
    boolean open = probe != null && timeouts == TIMEOUTS;
    if (open) {
      probe = read;
      calledAt = nanos.getAsLong();
    }
    return open;
  }

  /** Closes it, because a server has decided a call or shed a read. */
  synchronized void responded() {
    timeouts = 0;
  }

  /** Notes a call that has timed out, and returns whether it is the first since a response. */
  boolean timedOut(Function<Duration, CompletableFuture<?>> read) {
    synchronized (this) {
      timeouts = Math.min(timeouts + 1, TIMEOUTS);
      if (timeouts < TIMEOUTS || probe != null) {
        return timeouts == 1;
      }
      probe = read;
      calledAt = nanos.getAsLong();
    }
    send(read);
    return false;
  }

  private void send(Function<Duration, CompletableFuture<?>> read) {
    var _ =
        read.apply(PROBE_TIMEOUT)
            .whenComplete((state, failure) -> {
              Function<Duration, CompletableFuture<?>> next = next(failure);
              if (next != null) {
                send(next);
              }
            });
  }

  /** Any response ends the probes, also a rejection. */
  private synchronized @Nullable Function<Duration, CompletableFuture<?>> next(
      @Nullable Throwable failure) {
    boolean silent =
        failure != null
            && Errors.unwrap(failure) instanceof TallyringException cause
            && cause.reason() == ErrorReason.ERROR_REASON_DEADLINE;
    if (!silent || timeouts == 0 || nanos.getAsLong() - calledAt > IDLE.toNanos()) {
      probe = null;
    }
    return probe;
  }
}
