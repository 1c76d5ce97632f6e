package org.tallyring.aggregator.server;

import com.linecorp.armeria.common.CommonPools;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.round.Scheduler;

/**
 * Keeps the work of a request on its own event loop, which has to write the response anyway. On any
 * other thread, a task runs at once. Thread-safe.
 */
final class RequestLoops implements Scheduler {
  private final Scheduler fallback;

  RequestLoops(Scheduler fallback) {
    this.fallback = fallback;
  }

  /** The event loop of the calling thread, or else the fallback. */
  Scheduler current() {
    EventExecutor worker = worker();
    if (worker == null) {
      return fallback;
    }
    return new Scheduler() {
      @Override
      public void execute(Runnable task) {
        worker.execute(task);
      }

      @Override
      public void schedule(Runnable task, Duration delay) {
        var _ = worker.schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
      }
    };
  }

  /** Like {@link #current}, but its tasks run in the context of the current request. */
  Executor ofRequest() {
    ServiceRequestContext request = ServiceRequestContext.currentOrNull();
    return request == null ? current() : request.eventLoop();
  }

  private static @Nullable EventExecutor worker() {
    for (EventExecutor worker : CommonPools.workerGroup()) {
      if (worker.inEventLoop()) {
        return worker;
      }
    }
    return null;
  }

  @Override
  public void execute(Runnable task) {
    EventExecutor worker = worker();
    if (worker == null) {
      task.run();
    } else {
      worker.execute(task);
    }
  }

  @Override
  public void schedule(Runnable task, Duration delay) {
    current().schedule(task, delay);
  }
}
