package org.tallyring.transport.thread;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/**
 * Creates daemon threads, and waits for their end. An application server closes an application's
 * class loader right after the application, and a thread that still runs then fails. Thread-safe.
 */
public final class DaemonThreads implements ThreadFactory {

  /** Bounded, because a thread may be blocked in the application's code or in a DNS lookup. */
  private static final Duration END_TIMEOUT = Duration.ofSeconds(1);

  private final ThreadFactory factory;
  private final Set<Thread> threads = ConcurrentHashMap.newKeySet();

  /** Creates plain threads with a name. */
  public DaemonThreads(String name) {
    this(task -> new Thread(task, name));
  }

  /** Creates the threads with another factory. */
  public DaemonThreads(ThreadFactory factory) {
    this.factory = factory;
  }

  @Override
  public Thread newThread(Runnable task) {
    threads.removeIf(thread -> thread.getState() == Thread.State.TERMINATED);
    Thread created = factory.newThread(task);
    created.setDaemon(true);
    threads.add(created);
    return created;
  }

  /** Waits briefly for the end of the threads other than the caller. Tell them to stop first. */
  public void awaitEnd() {
    long deadline = System.nanoTime() + END_TIMEOUT.toNanos();
    try {
      for (Thread thread : threads) {
        if (!thread.equals(Thread.currentThread())) {
          TimeUnit.NANOSECONDS.timedJoin(thread, deadline - System.nanoTime());
        }
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
