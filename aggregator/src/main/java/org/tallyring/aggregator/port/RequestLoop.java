package org.tallyring.aggregator.port;

import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.tallyring.transport.round.Scheduler;

/** An event loop of the port. After the port has closed, it drops its tasks with their calls. */
record RequestLoop(EventExecutor thread) implements Scheduler {

  @Override
  public void execute(Runnable task) {
    try {
      thread.execute(task);
    } catch (RejectedExecutionException closed) {
      // The connection of the task's call has closed too.
    }
  }

  @Override
  public void schedule(Runnable task, Duration delay) {
    try {
      var _ = thread.schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException closed) {
      // As above.
    }
  }
}
