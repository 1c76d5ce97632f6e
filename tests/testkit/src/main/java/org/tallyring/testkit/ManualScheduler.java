package org.tallyring.testkit;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.Callable;
import java.util.concurrent.Delayed;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * An executor in virtual time, which only the test advances. Any thread may submit tasks. They run
 * on the test's thread, ordered by due time and then by submission, and their exceptions reach the
 * test.
 */
public class ManualScheduler extends AbstractExecutorService implements ScheduledExecutorService {

  /** More tasks than this at one instant indicate an infinite loop. */
  private static final int MAX_TASKS_PER_INSTANT = 1_000_000;

  /** A task that the test has taken, and its delay. */
  public record Scheduled(Runnable task, long delayMillis) {}

  private final PriorityQueue<Timer<?>> timers = new PriorityQueue<>();
  private volatile long nowNanos;
  private long lastNumber;
  private boolean shutdown;

  /** Queues only scheduled tasks: {@link #execute} runs a task on the caller's thread. */
  public static class Direct extends ManualScheduler {
    @Override
    public void execute(Runnable task) {
      task.run();
    }
  }

  /** The virtual time, which starts at 0. */
  public long nanoTime() {
    return nowNanos;
  }

  /** Runs the first task, which must be due. */
  public void runOne() {
    Timer<?> next = next(nowNanos);
    if (next == null) {
      throw new AssertionError("no task is due");
    }
    next.run();
  }

  /** Runs all due tasks, including those that they submit without a delay. */
  public void runAll() {
    advance(Duration.ZERO);
  }

  /** Advances the clock, running each task at its due time. */
  public void advance(Duration time) {
    long until = nowNanos + time.toNanos();
    long instant = nowNanos;
    int tasks = 0;
    for (Timer<?> next = next(until); next != null; next = next(until)) {
      tasks = next.dueNanos > instant ? 0 : tasks + 1;
      instant = next.dueNanos;
      if (tasks > MAX_TASKS_PER_INSTANT) {
        throw new AssertionError("no end after " + MAX_TASKS_PER_INSTANT + " tasks");
      }
      next.run();
    }
  }

  private synchronized @Nullable Timer<?> next(long until) {
    Timer<?> first = timers.peek();
    if (first == null || first.dueNanos > until) {
      nowNanos = Math.max(nowNanos, until);
      return null;
    }
    nowNanos = first.dueNanos;
    return timers.remove();
  }

  /** Waits for a task, and removes the oldest without running it or advancing the clock. */
  public Scheduled take() {
    await("a scheduled task").pollInSameThread().until(() -> !isIdle());
    synchronized (this) {
      Timer<?> oldest = Collections.min(timers, Comparator.comparingLong(timer -> timer.number));
      timers.remove(oldest);
      return new Scheduled(oldest, oldest.getDelay(TimeUnit.MILLISECONDS));
    }
  }

  /** The number of queued tasks, due or not. */
  public synchronized int waiting() {
    return timers.size();
  }

  public boolean isIdle() {
    return waiting() == 0;
  }

  @Override
  public void execute(Runnable task) {
    schedule(task, Duration.ZERO);
  }

  public void schedule(Runnable task, Duration delay) {
    var _ = schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
  }

  @Override
  public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
    return schedule(Executors.callable(task), delay, unit);
  }

  /** After a shutdown, drops the task. */
  @Override
  public synchronized <V> ScheduledFuture<V> schedule(Callable<V> task, long delay, TimeUnit unit) {
    Timer<V> timer = new Timer<>(task, nowNanos + Math.max(0, unit.toNanos(delay)), ++lastNumber);
    if (!shutdown) {
      timers.add(timer);
    }
    return timer;
  }

  @Override
  public ScheduledFuture<?> scheduleAtFixedRate(
      Runnable task, long initialDelay, long period, TimeUnit unit) {
    throw new UnsupportedOperationException();
  }

  @Override
  public ScheduledFuture<?> scheduleWithFixedDelay(
      Runnable task, long initialDelay, long delay, TimeUnit unit) {
    throw new UnsupportedOperationException();
  }

  @Override
  public synchronized void shutdown() {
    shutdown = true;
  }

  @Override
  public synchronized List<Runnable> shutdownNow() {
    List<Runnable> dropped = List.copyOf(timers);
    shutdown = true;
    timers.clear();
    return dropped;
  }

  @Override
  public synchronized boolean isShutdown() {
    return shutdown;
  }

  @Override
  public boolean isTerminated() {
    return isShutdown() && isIdle();
  }

  @Override
  public boolean awaitTermination(long timeout, TimeUnit unit) {
    return isTerminated();
  }

  private final class Timer<V> extends FutureTask<V> implements ScheduledFuture<V> {
    private final long dueNanos;
    private final long number;

    Timer(Callable<V> task, long dueNanos, long number) {
      super(task);
      this.dueNanos = dueNanos;
      this.number = number;
    }

    @Override
    protected void setException(Throwable failure) {
      super.setException(failure);
      if (failure instanceof RuntimeException unchecked) {
        throw unchecked;
      }
      throw failure instanceof Error error ? error : new AssertionError(failure);
    }

    @Override
    public long getDelay(TimeUnit unit) {
      return unit.convert(dueNanos - nowNanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public int compareTo(Delayed other) {
      Timer<?> that = (Timer<?>) other;
      return dueNanos != that.dueNanos
          ? Long.compare(dueNanos, that.dueNanos)
          : Long.compare(number, that.number);
    }
  }
}
