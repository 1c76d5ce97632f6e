package org.tallyring.access;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;

/** How many calls a server answers just now, and when these are enough. Thread-safe. */
public final class InFlightCalls {

  private static final Duration TRY_AGAIN_AFTER = Duration.ofSeconds(1);

  private final int most;
  private final AtomicInteger open = new AtomicInteger();
  private final LongAdder refused = new LongAdder();

  /**
   * None yet.
   *
   * @param most how many there may be
   */
  public InFlightCalls(int most) {
    this.most = most;
  }

  /**
   * Counts a call that begins; whoever did so says when it {@link #end ends}.
   *
   * @throws StatusRuntimeException RESOURCE_EXHAUSTED if there are enough
   */
  public void begin() {
    if (open.incrementAndGet() > most) {
      open.decrementAndGet();
      refused.increment();
      throw Errors.retryable(
          Status.Code.RESOURCE_EXHAUSTED,
          ErrorReason.ERROR_REASON_OVERLOADED,
          "the server has reached its limit of "
              + most
              + " calls in flight; retry later, or raise limits.calls",
          TRY_AGAIN_AFTER);
    }
  }

  /** Counts a call that is over. */
  public void end() {
    open.decrementAndGet();
  }

  int open() {
    return open.get();
  }

  int most() {
    return most;
  }

  long refused() {
    return refused.sum();
  }
}
