package org.tallyring.client;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.transport.thread.DaemonThreads;

/**
 * Passes failed increments to the {@code onFailure} listener, one call at a time on its own thread.
 * Failures go to the {@link FailureLog} instead if there is no listener, if it throws, or while one
 * call has run for {@link CallbackExecutor#MAX_WAIT}, which keeps a blocked listener from filling
 * the heap. Thread-safe.
 */
final class FailureReporter implements AutoCloseable {

  private static final String BLOCKED = "The onFailure listener is blocked.";
  private static final long POLL_MILLIS = 10;

  /** Identical failures, of which {@code remaining} are not reported yet. */
  private record Report(RecordFailure failure, AtomicInteger remaining) {}

  private final @Nullable Consumer<RecordFailure> listener;
  private final FailureLog log;
  private final EventLoop loop;
  private final Queue<Report> pending = new ConcurrentLinkedQueue<>();
  private final DaemonThreads threads = new DaemonThreads("tallyring-client-failures");
  private final ExecutorService executor = Executors.newSingleThreadExecutor(this::newThread);
  private volatile @Nullable Thread thread;

  /** When the running call of the listener started; null between calls. */
  private volatile @Nullable Long callStartedAt;

  FailureReporter(@Nullable Consumer<RecordFailure> listener, FailureLog log, EventLoop loop) {
    this.listener = listener;
    this.log = log;
    this.loop = loop;
  }

  private Thread newThread(Runnable tasks) {
    Thread created = threads.newThread(tasks);
    thread = created;
    return created;
  }

  /** Reports identical failures without blocking. */
  synchronized void report(RecordFailure failure, int count) {
    if (listener == null) {
      log.add(failure, count, "Set onFailure to handle each failure.");
    } else if (isBlocked()) {
      log.add(failure, count, BLOCKED);
    } else {
      Report report = new Report(failure, new AtomicInteger(count));
      pending.add(report);
      executor.execute(() -> deliver(listener, report));
    }
  }

  private void deliver(Consumer<RecordFailure> to, Report report) {
    while (report.remaining.getAndDecrement() > 0) {
      callStartedAt = loop.nanoTime();
      try {
        to.accept(report.failure);
      } catch (Throwable thrown) {
        log.add(report.failure, 1, "The onFailure listener threw " + thrown);
      }
      callStartedAt = null;
    }
    pending.remove();
  }

  private boolean isBlocked() {
    Long since = callStartedAt;
    return since != null && loop.nanoTime() - since >= CallbackExecutor.MAX_WAIT.toNanos();
  }

  boolean isListenerThread() {
    return Thread.currentThread().equals(thread);
  }

  /** Blocks until the failures so far are reported, or the listener is blocked. */
  void awaitQueued() throws InterruptedException {
    if (pending.isEmpty() || executor.isShutdown()) {
      return;
    }
    CountDownLatch reached = new CountDownLatch(1);
    executor.execute(reached::countDown);
    while (!reached.await(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
      if (isBlocked()) {
        logPending();
        return;
      }
    }
  }

  /** Logs the failures that the listener has not received, and those that were suppressed. */
  void logPending() {
    for (Report report : pending) {
      int remaining = report.remaining.getAndSet(0);
      if (remaining > 0) {
        log.add(report.failure, remaining, BLOCKED);
      }
    }
    log.flush();
  }

  @Override
  public void close() {
    executor.shutdown();
    threads.awaitEnd();
  }
}
