package org.tallyring.shardserver.ownership.memory;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Bounds the bytes of batches that a shard holds unanswered, so that a slow disk slows producers
 * down instead of filling the heap. The process has a limit too, which follows from what else is in
 * its heap. Thread-safe.
 *
 * <p>A namespace alone may take {@value #TIMES_LEFT} times what it leaves, so that there is always
 * room for others, and ever less the more of them want some.
 */
public final class InFlightBudget {

  private static final int TIMES_LEFT = 4;

  private final long limit;
  private final StateMemory memory;
  private final AtomicLong used = new AtomicLong();

  /** Of a shard in this process. */
  public InFlightBudget(long limit) {
    this(limit, StateMemory.ofProcess());
  }

  /** Of a shard, in a process. */
  public InFlightBudget(long limit, StateMemory memory) {
    this.limit = limit;
    this.memory = memory;
  }

  /**
   * Takes bytes unless that would exceed the limit. A single batch over the limit passes when
   * alone.
   *
   * @param ofNamespace how many its namespace has here, with these
   */
  public boolean tryTake(int bytes, long ofNamespace) {
    long before = used.getAndAdd(bytes);
    long left = Math.min(limit, memory.inFlightLimit()) - before - bytes;
    if ((before > 0 && ofNamespace > TIMES_LEFT * Math.max(0, left))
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
