package org.tallyring.transport.call;

import com.google.common.math.LongMath;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;

/**
 * Holds the timeouts of many calls. Only the earliest one has a timer, because setting and
 * cancelling a timer wakes its thread, and nearly all calls end in time. Thread-safe.
 */
public final class DeadlineQueue {

  /** A timer outlives its call, so those for distant deadlines would pile up. */
  private static final Duration MAX_TIMER = Duration.ofMinutes(1);

  /** A task that waits for its time. */
  public final class Timeout implements Comparable<Timeout> {
    private final long dueNanos;
    private final long number;
    private final Runnable task;

    private Timeout(long dueNanos, long number, Runnable task) {
      this.dueNanos = dueNanos;
      this.number = number;
      this.task = task;
    }

    /** Drops the task, unless it is about to run. */
    public void cancel() {
      synchronized (DeadlineQueue.this) {
        pending.remove(this);
      }
    }

    @Override
    public int compareTo(Timeout other) {
      return dueNanos == other.dueNanos
          ? Long.compare(number, other.number)
          : Long.compare(dueNanos, other.dueNanos);
    }
  }

  private final BiConsumer<Runnable, Duration> timer;
  private final LongSupplier nanoClock;
  private final long originNanos;

  @GuardedBy("this")
  private final NavigableSet<Timeout> pending = new TreeSet<>();

  @GuardedBy("this")
  private long timerNanos = Long.MAX_VALUE;

  @GuardedBy("this")
  private long added;

  /** The tasks run on the thread of {@code timer}, and must not block. */
  public DeadlineQueue(BiConsumer<Runnable, Duration> timer, LongSupplier nanoClock) {
    this.timer = timer;
    this.nanoClock = nanoClock;
    originNanos = nanoClock.getAsLong();
  }

  public synchronized Timeout add(long delayNanos, Runnable task) {
    Timeout timeout = new Timeout(LongMath.saturatedAdd(now(), delayNanos), added++, task);
    pending.add(timeout);
    setTimer(timeout.dueNanos);
    return timeout;
  }

  /** Runs all tasks now, on this thread. */
  public void expireAll() {
    runUpTo(Long.MAX_VALUE);
  }

  @GuardedBy("this")
  private void setTimer(long earliestNanos) {
    long now = now();
    long dueNanos = Math.min(earliestNanos, now + MAX_TIMER.toNanos());
    if (dueNanos < timerNanos) {
      timerNanos = dueNanos;
      try {
        timer.accept(() -> onTimer(dueNanos), Duration.ofNanos(Math.max(0, dueNanos - now)));
      } catch (RejectedExecutionException stopped) {
        // A server that stops closes its connections, which ends their calls.
      }
    }
  }

  private void onTimer(long dueNanos) {
    synchronized (this) {
      if (dueNanos != timerNanos) {
        return;
      }
      timerNanos = Long.MAX_VALUE;
    }
    runUpTo(Math.max(dueNanos, now()));
  }

  private void runUpTo(long nanos) {
    List<Timeout> due = new ArrayList<>();
    synchronized (this) {
      while (!pending.isEmpty() && pending.first().dueNanos <= nanos) {
        due.add(pending.removeFirst());
      }
      if (!pending.isEmpty()) {
        setTimer(pending.first().dueNanos);
      }
    }
    due.forEach(timeout -> Tasks.run(timeout.task, logged -> {}));
  }

  private long now() {
    return nanoClock.getAsLong() - originNanos;
  }
}
