package org.tallyring.transport.round;

import java.time.Duration;
import java.util.concurrent.Executor;

/** Runs short tasks that do not block, at once or later. */
public interface Scheduler extends Executor {
  /** Runs a task once, after {@code delay}. */
  void schedule(Runnable task, Duration delay);
}
