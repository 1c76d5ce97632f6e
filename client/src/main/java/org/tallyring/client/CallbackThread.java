package org.tallyring.client;

import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/**
 * Runs future callbacks and listeners, one at a time. Blocking calls that wait for callbacks are
 * rejected on this thread, because they would deadlock.
 */
final class CallbackThread implements Executor, AutoCloseable {

  private final ExecutorService executor = Executors.newSingleThreadExecutor(this::thread);

  /** The current callback thread. The executor replaces it if a callback throws. */
  private volatile @Nullable Thread current;

  private Thread thread(Runnable tasks) {
    Thread thread = new Thread(tasks, "tallyring-client-callbacks");
    thread.setDaemon(true);
    current = thread;
    return thread;
  }

  @Override
  public void execute(Runnable callback) {
    executor.execute(callback);
  }

  /**
   * Rejects a blocking call that is made from a callback.
   *
   * @throws IllegalStateException if the current thread is the callback thread
   */
  void requireOtherThread(String call) {
    if (Thread.currentThread() == current) {
      throw new IllegalStateException(
          call
              + " cannot be called from a client callback, because it would deadlock; call it from another thread");
    }
  }

  /** Stops accepting callbacks. Queued callbacks still run. */
  @Override
  public void close() {
    executor.shutdown();
  }
}
