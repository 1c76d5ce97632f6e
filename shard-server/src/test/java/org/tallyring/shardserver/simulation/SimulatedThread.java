package org.tallyring.shardserver.simulation;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.Callable;
import java.util.concurrent.Delayed;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;

/**
 * A serial executor in virtual time. Each task waits for a random delay, so the seed decides how
 * threads interleave. A task that throws ends the simulation.
 */
final class SimulatedThread extends AbstractExecutorService implements ScheduledExecutorService {
  private static final int MAX_DELAY_NANOS = 50_000;

  final SimulatedProcess process;
  private final Timeline timeline;
  private final Queue<Runnable> tasks = new ArrayDeque<>();
  private final Runnable runNext = this::runNext;
  private long stalledUntil;
  private boolean shutdown;

  SimulatedThread(SimulatedProcess process) {
    this.process = process;
    this.timeline = process.timeline;
  }

  /** Stops this thread for a while, as a long task would. */
  void stall(Duration time) {
    stalledUntil = Math.max(stalledUntil, timeline.nanos() + time.toNanos());
  }

  @Override
  public void execute(Runnable task) {
    synchronized (timeline) {
      if (!isShutdown() && tasks.add(task) && tasks.size() == 1) {
        wake();
      }
    }
  }

  private void wake() {
    timeline.at(
        Math.max(timeline.nanos(), blockedUntil()) + timeline.delay(MAX_DELAY_NANOS), runNext);
  }

  private long blockedUntil() {
    return Math.max(stalledUntil, process.pausedUntil());
  }

  private void runNext() {
    if (process.hasExited()) {
      return;
    }
    Runnable task;
    synchronized (timeline) {
      task = timeline.nanos() < blockedUntil() ? null : tasks.remove();
      if (!tasks.isEmpty()) {
        wake();
      }
    }
    if (task != null) {
      task.run();
    }
  }

  @Override
  public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
    return schedule(Executors.callable(task), delay, unit);
  }

  @Override
  public <V> ScheduledFuture<V> schedule(Callable<V> task, long delay, TimeUnit unit) {
    return new Timer<>(task, 0).start(unit.toNanos(delay));
  }

  @Override
  public ScheduledFuture<?> scheduleWithFixedDelay(
      Runnable task, long first, long delay, TimeUnit unit) {
    return new Timer<>(Executors.callable(task), unit.toNanos(delay)).start(unit.toNanos(first));
  }

  @Override
  public ScheduledFuture<?> scheduleAtFixedRate(
      Runnable task, long first, long period, TimeUnit unit) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void shutdown() {
    shutdown = true;
  }

  @Override
  public List<Runnable> shutdownNow() {
    shutdown();
    return List.of();
  }

  @Override
  public boolean isShutdown() {
    return shutdown || process.hasExited();
  }

  @Override
  public boolean isTerminated() {
    return isShutdown();
  }

  @Override
  public boolean awaitTermination(long timeout, TimeUnit unit) {
    return isShutdown();
  }

  private final class Timer<V> extends FutureTask<V> implements ScheduledFuture<V> {
    private final long periodNanos;
    private long due;

    Timer(Callable<V> task, long periodNanos) {
      super(task);
      this.periodNanos = periodNanos;
    }

    Timer<V> start(long delayNanos) {
      due = process.expiry(delayNanos);
      timeline.at(due, () -> execute(this));
      return this;
    }

    @Override
    public void run() {
      if (periodNanos == 0) {
        super.run();
      } else if (runAndReset()) {
        var _ = start(periodNanos);
      }
    }

    @Override
    protected void setException(Throwable failure) {
      timeline.trace.violation(process.name + ": a timer failed", failure);
    }

    @Override
    public long getDelay(TimeUnit unit) {
      return unit.convert(due - timeline.nanos(), TimeUnit.NANOSECONDS);
    }

    @Override
    public int compareTo(Delayed other) {
      return Long.compare(getDelay(TimeUnit.NANOSECONDS), other.getDelay(TimeUnit.NANOSECONDS));
    }
  }
}
