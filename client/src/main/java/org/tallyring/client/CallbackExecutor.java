package org.tallyring.client;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.transport.thread.DaemonThreads;
import org.tallyring.transport.thread.TimerThread;

/**
 * Runs the callbacks of futures and watches in order, on one thread. If a callback blocks while
 * others are queued, it keeps its thread and a new thread takes over the queue. So a callback can
 * wait for a later one. Thread-safe.
 */
final class CallbackExecutor implements Executor, AutoCloseable {

  private static final Logger logger = LoggerFactory.getLogger(CallbackExecutor.class);

  /** A callback that runs this long no longer holds up a flush. */
  static final Duration MAX_WAIT = Duration.ofSeconds(5);

  private static final Duration CHECK_INTERVAL = Duration.ofMillis(10);

  /** The interval after a takeover, because the next callback probably blocks too. */
  private static final Duration SHORT_CHECK_INTERVAL = Duration.ofMillis(1);

  /** The interval after a thread has failed to start. */
  private static final Duration RESTART_INTERVAL = Duration.ofSeconds(1);

  /**
   * A thread that is not parked is replaced after this many checks without progress. A timeout
   * would misfire after a JVM pause.
   */
  private static final int MAX_BUSY_CHECKS = 10;

  /** A running callback; {@code number} is how many were started before it. */
  private record Call(long number, long startedAt) {}

  private final EventLoop loop;
  private final TimerThread timer;
  private final DaemonThreads threads = new DaemonThreads("tallyring-client-callbacks");
  private final Queue<Runnable> queue = new ArrayDeque<>();
  private final Map<Thread, Call> running = new HashMap<>();
  private @Nullable Thread worker;
  private long started;
  private boolean asleep;
  private boolean checking;
  private boolean closed;

  /**
   * @param timer runs the checks, so that callbacks also run after the loop has stopped
   */
  CallbackExecutor(EventLoop loop, TimerThread timer) {
    this.loop = loop;
    this.timer = timer;
  }

  @Override
  public synchronized void execute(Runnable callback) {
    queue.add(callback);
    if (worker == null) {
      startWorker();
    }
    if (asleep) {
      asleep = false;
      // After the loop's current task, or the threads would alternate for each batch of a message.
      loop.execute(this::wake);
    }
    if (!checking) {
      checking = true;
      scheduleCheck(CHECK_INTERVAL, 0);
    }
  }

  private synchronized void wake() {
    notifyAll();
  }

  private boolean startWorker() {
    try {
      Thread thread = threads.newThread(this::work);
      thread.start();
      worker = thread;
      return true;
    } catch (OutOfMemoryError noThread) {
      // The next check tries again.
      logger.error("Cannot start a thread for callbacks, so they are delayed.", noThread);
      return false;
    }
  }

  private void work() {
    for (Runnable callback = next(); callback != null; callback = next()) {
      try {
        callback.run();
      } catch (Throwable failure) {
        logger.error("A callback failed.", failure);
      }
    }
  }

  /** Waits for the next callback; null if this thread was replaced or the executor is closed. */
  private synchronized @Nullable Runnable next() {
    Thread self = Thread.currentThread();
    running.remove(self);
    notifyAll();
    while (self.equals(worker)) {
      if (!queue.isEmpty()) {
        Thread.interrupted(); // An earlier callback may have left the flag set.
        running.put(self, new Call(started++, loop.nanoTime()));
        return queue.remove();
      }
      if (closed) {
        worker = null;
      } else {
        asleep = true;
        try {
          wait();
        } catch (InterruptedException ignored) {
          // Only close ends this thread.
        }
      }
    }
    return null;
  }

  private void scheduleCheck(Duration delay, int checks) {
    long startedBefore = started;
    var _ = timer.schedule(() -> check(startedBefore, checks + 1), delay);
  }

  private synchronized void check(long startedBefore, int checks) {
    Thread thread = worker;
    if (queue.isEmpty()) {
      checking = false;
    } else if (thread == null) {
      scheduleCheck(startWorker() ? CHECK_INTERVAL : RESTART_INTERVAL, 0);
    } else if (started != startedBefore || !running.containsKey(thread)) {
      wake();
      scheduleCheck(running.size() > 1 ? SHORT_CHECK_INTERVAL : CHECK_INTERVAL, 0);
    } else if (isParked(thread) || checks >= MAX_BUSY_CHECKS) {
      scheduleCheck(startWorker() ? SHORT_CHECK_INTERVAL : RESTART_INTERVAL, 0);
    } else {
      scheduleCheck(CHECK_INTERVAL, checks);
    }
  }

  private static boolean isParked(Thread thread) {
    Thread.State state = thread.getState();
    return state == Thread.State.WAITING || state == Thread.State.TIMED_WAITING;
  }

  synchronized boolean isCallbackThread() {
    return running.containsKey(Thread.currentThread());
  }

  /** Blocks until each callback queued so far has ended, or has run for {@link #MAX_WAIT}. */
  synchronized void awaitQueued() throws InterruptedException {
    wake();
    long end = started + queue.size();
    while ((started < end && !closed)
        || running.values().stream()
            .anyMatch(call ->
                call.number < end && loop.nanoTime() - call.startedAt < MAX_WAIT.toNanos())) {
      wait(CHECK_INTERVAL.toMillis());
    }
  }

  /** Ends the thread once the queue is empty. Later callbacks still run. */
  @Override
  public void close() {
    synchronized (this) {
      closed = true;
      notifyAll();
    }
    threads.awaitEnd();
  }
}
