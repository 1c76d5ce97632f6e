package org.tallyring.shardserver.memory;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Bounds a shard's unacknowledged batch bytes, so that a slow disk causes backpressure instead of
 * filling the heap. The process has a limit too, which depends on its other heap usage.
 * Thread-safe.
 *
 * <p>One namespace may use at most {@value #MAX_USED_TO_FREE_RATIO} times the budget that remains
 * free. So others always find room, and each share shrinks as more namespaces compete.
 */
public final class InFlightBudget {

  private static final int MAX_USED_TO_FREE_RATIO = 4;

  private final long limit;
  private final StateMemory memory;
  private final AtomicLong used = new AtomicLong();

  public InFlightBudget(long limit, StateMemory memory) {
    this.limit = limit;
    this.memory = memory;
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

  public void giveBack(int bytes) {
    memory.giveBackInFlight(bytes);
    used.addAndGet(-bytes);
  }
}
