package org.tallyring.client.recording;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.tallyring.client.TallyringException;
import org.tallyring.proto.v1.ErrorReason;

/**
 * Bounds the bytes of unacknowledged increments, and blocks callers at the limit (backpressure).
 * Thread-safe.
 *
 * <p>The fast path is one atomic addition. The counter may briefly exceed the limit until a failed
 * attempt is rolled back, but the acquired bytes never do.
 */
final class ByteBudget {

  private final long limit;
  private final LongSupplier nanoTime;
  private final long timeoutNanos;
  private final AtomicLong used = new AtomicLong();
  private volatile int waiting;
  private volatile boolean closed;

  /**
   * @param limit the maximum number of bytes
   * @param timeoutNanos how long a caller blocks, measured by {@code nanoTime}
   */
  ByteBudget(long limit, long timeoutNanos, LongSupplier nanoTime) {
    this.limit = limit;
    this.timeoutNanos = timeoutNanos;
    this.nanoTime = nanoTime;
  }

  /**
   * Acquires bytes, blocking until they are available.
   *
   * @throws TallyringException with OVERLOADED on a timeout or an interrupt
   * @throws IllegalStateException if the budget is closed
   */
  void acquire(int bytes) {
    if (!tryAcquire(bytes)) {
      await(bytes);
    }
  }

  void release(long bytes) {
    used.addAndGet(-bytes);
    // A caller increments waiting before its last check of the counter, so either it sees this
    // release or this check sees the caller.
    if (waiting > 0) {
      wake();
    }
  }

  /** Wakes blocked callers to check their timeouts. They have no timer of their own. */
  void tick() {
    if (waiting > 0) {
      wake();
    }
  }

  /** Fails all callers that are blocked or would block. */
  void close() {
    closed = true;
    wake();
  }

  long used() {
    return used.get();
  }

  /** The number of blocked callers. */
  int waiting() {
    return waiting;
  }

  private boolean tryAcquire(int bytes) {
    if (used.addAndGet(bytes) <= limit) {
      return true;
    }
    used.addAndGet(-bytes);
    return false;
  }

  private synchronized void wake() {
    notifyAll();
  }

  private synchronized void await(int bytes) {
    long begin = nanoTime.getAsLong();
    waiting++;
    try {
      while (!closed && !tryAcquire(bytes)) {
        if (nanoTime.getAsLong() - begin >= timeoutNanos) {
          throw TallyringException.definite(
              ErrorReason.ERROR_REASON_OVERLOADED,
              "maxBytesInFlight: "
                  + limit
                  + " bytes are in flight (expected: room for "
                  + bytes
                  + " more before the deadline)");
        }
        wait();
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw TallyringException.definite(
          ErrorReason.ERROR_REASON_OVERLOADED,
          "interrupted while waiting for room in maxBytesInFlight",
          interrupted);
    } finally {
      waiting--;
    }
    if (closed) {
      throw new IllegalStateException("client: closed (expected: open)");
    }
  }
}
