package org.tallyring.client;

import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/**
 * Runs what callers hang on futures, and their listeners, one after the other. Calls that wait for
 * all of these are refused here: they would wait for themselves, for ever and without a word.
 */
final class CallbackThread implements Executor, AutoCloseable {

  private final ExecutorService executor = Executors.newSingleThreadExecutor(this::thread);

  /** The one that runs them now: another takes its place if a callback ends it. */
  private volatile @Nullable Thread present;

  private Thread thread(Runnable tasks) {
    Thread thread = new Thread(tasks, "tallyring-client-callbacks");
    thread.setDaemon(true);
    present = thread;
    return thread;
  }

  @Override
  public void execute(Runnable callback) {
    executor.execute(callback);
  }

  /**
   * Refuses a call that a callback makes.
   *
   * @throws IllegalStateException if this is the thread for callbacks
   */
  void refuse(String call) {
    if (Thread.currentThread() == present) {
      throw new IllegalStateException(
          call
              + " cannot be called from a client callback, because it would deadlock; call it from another thread");
    }
  }

  /** Takes no more; those it has still run. */
  @Override
  public void close() {
    executor.shutdown();
  }
}
