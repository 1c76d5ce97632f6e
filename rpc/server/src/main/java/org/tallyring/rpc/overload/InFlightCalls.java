package org.tallyring.rpc.overload;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;

/** Counts and limits the calls in flight on one server. Thread-safe. */
public final class InFlightCalls {

  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

  private final int limit;
  private final AtomicInteger open = new AtomicInteger();
  private final LongAdder rejected = new LongAdder();

  public InFlightCalls(int limit) {
    this.limit = limit;
  }

  /**
   * Admits a call. The caller must invoke {@link #end} when it finishes.
   *
   * @throws StatusRuntimeException RESOURCE_EXHAUSTED if the limit is reached
   */
  public void begin() {
    if (open.incrementAndGet() > limit) {
      open.decrementAndGet();
      rejected.increment();
      throw Errors.retryable(
          Status.Code.RESOURCE_EXHAUSTED,
          ErrorReason.ERROR_REASON_OVERLOADED,
          "the server has reached its limit of "
              + limit
              + " calls in flight; retry later, or raise limits.calls",
          RETRY_DELAY);
    }
  }

  /** Releases the slot of a finished call. */
  public void end() {
    open.decrementAndGet();
  }

  int open() {
    return open.get();
  }

  public int limit() {
    return limit;
  }

  long rejected() {
    return rejected.sum();
  }
}
