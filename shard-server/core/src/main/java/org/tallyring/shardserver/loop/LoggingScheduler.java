package org.tallyring.shardserver.loop;

import com.google.common.util.concurrent.ThreadFactoryBuilder;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the failure of every {@link Runnable}, and runs a periodic one again, so callers may ignore
 * its future. The JDK's scheduler stores the exception in that future, even for {@link #execute},
 * and ends a periodic task.
 *
 * <p>A task that reschedules itself must do so first, or in a {@code finally} block.
 */
public final class LoggingScheduler extends ScheduledThreadPoolExecutor {

  private static final Logger log = LoggerFactory.getLogger(LoggingScheduler.class);

  public LoggingScheduler(int threads, ThreadFactory factory) {
    super(threads, factory);
  }

  /** Creates a scheduler with one daemon thread. */
  public static LoggingScheduler daemon(String threadName) {
    return new LoggingScheduler(
        1, new ThreadFactoryBuilder().setNameFormat(threadName).setDaemon(true).build());
  }

  /** {@link #execute} and {@link #submit(Runnable)} call this too. */
  @Override
  public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
    return super.schedule(() -> run(task, /* periodic= */ false), delay, unit);
  }

  @Override
  public ScheduledFuture<?> scheduleWithFixedDelay(
      Runnable task, long initialDelay, long delay, TimeUnit unit) {
    return super.scheduleWithFixedDelay(
        () -> run(task, /* periodic= */ true), initialDelay, delay, unit);
  }

  @Override
  public ScheduledFuture<?> scheduleAtFixedRate(
      Runnable task, long initialDelay, long period, TimeUnit unit) {
    return super.scheduleAtFixedRate(
        () -> run(task, /* periodic= */ true), initialDelay, period, unit);
  }

  private void run(Runnable task, boolean periodic) {
    try {
      task.run();
    } catch (RuntimeException | Error failure) {
      // A server stops its executors one by one, and interrupts their tasks.
      if (isShutdown() || failure instanceof RejectedExecutionException) {
        log.debug("A task failed during shutdown", failure);
      } else {
        log.error(
            "A task of {} failed{}",
            Thread.currentThread().getName(),
            periodic ? ", and will run again" : "",
            failure);
      }
      if (!periodic) {
        throw failure;
      }
    }
  }
}
