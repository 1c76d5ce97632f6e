package org.tallyring.client.recording;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.tallyring.client.TallyringException;
import org.tallyring.proto.v1.ErrorReason;

/**
 * Bounds the bytes of unacknowledged increments, and blocks callers at the limit (backpressure).
 * Thread-safe.
 *
 * <p>The fast path is one atomic addition. The counter may briefly exceed the limit until a failed
 * attempt is rolled back, but acquiring never takes it beyond the limit.
 */
final class ByteBudget {

  private final long limit;
  private final Duration maxBlock;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition released = lock.newCondition();
  private final AtomicLong used = new AtomicLong();
  private final AtomicInteger waiting = new AtomicInteger();
  private volatile boolean closed;

  ByteBudget(long limit, Duration maxBlock) {
    this.limit = limit;
    this.maxBlock = maxBlock;
  }

  /**
   * Acquires bytes, blocking for at most {@code maxBlock}.
   *
   * @throws TallyringException with OVERLOADED on a timeout or an interrupt
   * @throws IllegalStateException if the budget is closed
   */
  void acquire(int bytes) {
    if (!tryAcquire(bytes)) {
      await(bytes);
    }
  }

  /** Acquires bytes if they are available. */
  boolean tryAcquire(int bytes) {
    if (used.addAndGet(bytes) <= limit) {
      return true;
    }
    used.addAndGet(-bytes);
    return false;
  }

  /** Accounts for memory that is already allocated, even beyond the limit. */
  void charge(int bytes) {
    used.addAndGet(bytes);
  }

  void release(long bytes) {
    used.addAndGet(-bytes);
    // A caller increments waiting before its last check of the counter, so either it sees this
    // release or this check sees the caller.
    if (waiting.get() > 0) {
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

  /** Whether so much is in use that longer lingering could fill it. */
  boolean isTight() {
    return used.get() > limit / 4;
  }

  /** The number of blocked callers. */
  int waiting() {
    return waiting.get();
  }

  private void wake() {
    lock.lock();
    try {
      released.signalAll();
    } finally {
      lock.unlock();
    }
  }

  private void await(int bytes) {
    long remaining = TimeUnit.NANOSECONDS.convert(maxBlock);
    lock.lock();
    waiting.incrementAndGet();
    try {
      while (!closed && !tryAcquire(bytes)) {
        if (remaining <= 0) {
          throw TallyringException.definite(
              ErrorReason.ERROR_REASON_OVERLOADED,
              "the buffer of "
                  + limit
                  + " bytes had no room within "
                  + maxBlock
                  + ". Check the cluster, or raise maxBytesInFlight or maxBlock");
        }
        remaining = released.awaitNanos(remaining);
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw TallyringException.definite(
          ErrorReason.ERROR_REASON_OVERLOADED,
          "interrupted while waiting for room in maxBytesInFlight",
          interrupted);
    } finally {
      waiting.decrementAndGet();
      lock.unlock();
    }
    if (closed) {
      throw new IllegalStateException("client: closed (expected: open)");
    }
  }
}
