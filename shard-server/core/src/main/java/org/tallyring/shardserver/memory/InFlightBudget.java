package org.tallyring.shardserver.memory;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Bounds a shard's unacknowledged batch bytes, so that a slow disk causes backpressure instead of
 * filling the heap. The process has a limit too, which depends on its other heap usage.
 * Thread-safe.
 *
 * <p>One namespace may use at most {@value #MAX_USED_TO_FREE_RATIO} times the budget that remains
 * free. So others always find room, and each share shrinks as more namespaces compete.
 *
 * <p>While batches wait long for their loops, the bytes of one namespace are limited further. That
 * applies backpressure to streams and to peers, which do not pass the server's admission control.
 */
public final class InFlightBudget {

  /** Added to the size of each batch, for the heap and the work that even an empty one takes. */
  public static final int BYTES_PER_BATCH = 1 << 10;

  private static final int MAX_USED_TO_FREE_RATIO = 4;

  private static final long MAX_WAIT_NANOS = Duration.ofMillis(250).toNanos();
  private static final long ADAPT_INTERVAL_NANOS = Duration.ofMillis(100).toNanos();
  private static final long MIN_NAMESPACE_LIMIT = 256 << 10;

  /** Small batches get twice the limit, so that an import does not displace quota checks. */
  private static final int MAX_SMALL_BYTES = 2 * BYTES_PER_BATCH;

  private final long limit;
  private final StateMemory memory;
  private final AtomicLong used = new AtomicLong();
  private final AtomicLong adaptedAt = new AtomicLong();
  private volatile long namespaceLimit;

  public InFlightBudget(long limit, StateMemory memory) {
    this.limit = limit;
    this.memory = memory;
    namespaceLimit = limit;
  }

  /**
   * Acquires bytes unless that would exceed the limit. An oversized batch passes if it is alone.
   *
   * @param namespaceBytes the namespace's bytes in flight on this shard, including these
   */
  public boolean tryTake(int bytes, long namespaceBytes) {
    long before = used.getAndAdd(bytes);
    long left = Math.min(limit, memory.inFlightLimit()) - before - bytes;
    if ((before > 0 && namespaceBytes > MAX_USED_TO_FREE_RATIO * Math.max(0, left))
        || !memory.takeInFlight(bytes)) {
      used.addAndGet(-bytes);
      return false;
    }
    return true;
  }

  /**
   * Whether a batch exceeds what its namespace may have in flight at the present queueing delay. A
   * lone batch never does. See {@link #tryTake} for the arguments.
   */
  public boolean mustShed(int bytes, long namespaceBytes) {
    long allowed = namespaceLimit;
    return allowed < limit
        && namespaceBytes > bytes
        && namespaceBytes / (bytes <= MAX_SMALL_BYTES ? 2 : 1) > allowed;
  }

  /** Records when a batch was queued for its loop, and when the loop reached it. */
  public void waited(long queuedNanos, long nowNanos) {
    long last = adaptedAt.get();
    if (Math.abs(nowNanos - last) < ADAPT_INTERVAL_NANOS
        || !adaptedAt.compareAndSet(last, nowNanos)) {
      return;
    }
    long current = namespaceLimit;
    namespaceLimit =
        nowNanos - queuedNanos > MAX_WAIT_NANOS
            ? Math.max(MIN_NAMESPACE_LIMIT, Math.min(current, used.get()) / 10 * 9)
            : current + Math.min(current / 10, limit - current);
  }

  public void giveBack(int bytes) {
    memory.giveBackInFlight(bytes);
    used.addAndGet(-bytes);
  }
}
