package org.tallyring.client.loop;

import java.time.Duration;
import java.util.concurrent.Executor;

/**
 * A single thread and its clock. State that is confined to one loop needs no locks, and a manual
 * clock makes timeout tests deterministic.
 *
 * <p>Tasks run one at a time, in submission order. All methods may be called from any thread. A
 * task that throws is logged as a bug and does not stop the loop. After {@link #close()}, tasks are
 * dropped silently, because network responses may still arrive.
 */
public interface EventLoop extends Executor, AutoCloseable {

  /** Queues a task. */
  @Override
  void execute(Runnable task);

  /** Runs a task once, after {@code delay}. */
  void schedule(Runnable task, Duration delay);

  /** The loop's monotonic clock in nanoseconds, from an arbitrary origin. */
  long nanoTime();

  /** Drops the queued tasks and stops accepting new ones. */
  @Override
  void close();
}
