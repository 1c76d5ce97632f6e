package org.tallyring.transport.thread;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.LoggerFactory;

/**
 * Runs short, delayed tasks on a thread that starts on first use. It replaces the timeouts of
 * {@link CompletableFuture}, whose thread never ends, and retains the class loader of its first
 * caller. Thread-safe.
 */
public final class TimerThread implements AutoCloseable {

  private final DaemonThreads threads;
  private final ScheduledThreadPoolExecutor executor;

  /** Creates a timer whose thread has a name. */
  public TimerThread(String name) {
    threads = new DaemonThreads(name);
    executor = new ScheduledThreadPoolExecutor(1, threads, new ThreadPoolExecutor.DiscardPolicy());
    executor.setRemoveOnCancelPolicy(true);
  }

  /** Runs a task after a delay, unless the timer is closed by then. */
  public Future<?> schedule(Runnable task, Duration delay) {
    return executor.schedule(
        () -> run(task), TimeUnit.NANOSECONDS.convert(delay), TimeUnit.NANOSECONDS);
  }

  /** Runs a task if a future is still incomplete after a delay. */
  public void onTimeout(CompletableFuture<?> awaited, Duration delay, Runnable task) {
    if (!awaited.isDone()) {
      Future<?> timeout = schedule(task, delay);
      var _ = awaited.whenComplete((result, failure) -> timeout.cancel(false));
    }
  }

  private static void run(Runnable task) {
    try {
      task.run();
    } catch (Throwable bug) {
      LoggerFactory.getLogger(TimerThread.class)
          .error("A timer failed; this is a bug, please report it.", bug);
    }
  }

  /** Drops the pending tasks, and waits for the end of the thread. */
  @Override
  public void close() {
    executor.shutdownNow();
    threads.awaitEnd();
  }
}
