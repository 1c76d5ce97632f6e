package org.tallyring.aggregator.port;

import java.time.Duration;
import org.tallyring.transport.round.Scheduler;

/**
 * Keeps the work of a request on its own event loop, which has to write the response anyway. On any
 * other thread, a task runs at once. Thread-safe.
 */
public final class RequestLoops implements Scheduler {

  private static final ThreadLocal<RequestLoop> OF_THREAD = new ThreadLocal<>();

  private final Scheduler fallback;

  public RequestLoops(Scheduler fallback) {
    this.fallback = fallback;
  }

  /** Must run on the thread of the loop. */
  static void register(RequestLoop loop) {
    OF_THREAD.set(loop);
  }

  /** The event loop of the calling thread, or else the fallback. */
  public Scheduler current() {
    RequestLoop loop = OF_THREAD.get();
    return loop == null ? fallback : loop;
  }

  @Override
  public void execute(Runnable task) {
    RequestLoop loop = OF_THREAD.get();
    if (loop == null) {
      task.run();
    } else {
      loop.execute(task);
    }
  }

  @Override
  public void schedule(Runnable task, Duration delay) {
    current().schedule(task, delay);
  }
}
