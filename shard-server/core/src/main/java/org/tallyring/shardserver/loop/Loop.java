package org.tallyring.shardserver.loop;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An event loop that runs tasks serially in FIFO order. Each task happens-before the next.
 *
 * <p>Tasks arrive in bursts: one message carries batches for many ranges, and one bookie
 * acknowledgement covers many ranges. Their output is coalesced and sent at the end of the
 * <em>turn</em>, when the queue is empty, because a message, an entry or a wake-up costs far more
 * than one range's payload. Under sustained load, a turn ends after {@value #MAX_TASKS_PER_TURN}
 * tasks. Submitting a burst through {@link #together} wakes the loop's thread once, or not at all
 * if the burst is {@linkplain #together(int, Runnable) small}.
 */
public final class Loop extends ThreadPoolExecutor {

  private static final int MAX_TASKS_PER_TURN = 64;

  /** About 1,000 increments, which take less than 1 ms to process. */
  private static final int MAX_INLINE_BYTES = 16 << 10;

  /** Held by whichever thread runs a task. */
  private final ReentrantLock running = new ReentrantLock();

  /** Tasks that are queued for, or running on, the loop's thread. */
  private final AtomicInteger unfinished = new AtomicInteger();

  /** Tasks run in the current turn. Confined to the loop's thread. */
  private int tasks;

  /** Creates a loop whose thread has the given name. */
  public Loop(String name) {
    super(
        1,
        1,
        0,
        TimeUnit.MILLISECONDS,
        new LinkedBlockingQueue<>(),
        work -> new Thread(work, name));
  }

  /**
   * Runs code that submits tasks to loops, then hands each loop all its tasks at once.
   *
   * @param burst must not wait for any of the tasks
   */
  public static void together(Runnable burst) {
    DeferredWork.current().gather(burst, Loop::enqueue);
  }

  /**
   * Like {@link #together(Runnable)}, but for a small burst the calling thread runs the tasks of
   * idle loops inline, as one turn. Waking their threads would cost more than the tasks, and each
   * would send separately. The caller must not hold a lock that a task may need.
   *
   * @param bytes the size of the batches that the tasks process
   */
  public static void together(int bytes, Runnable burst) {
    DeferredWork turn = DeferredWork.current();
    // A virtual thread may lose its carrier for long, and the loop would wait for its lock.
    if (bytes > MAX_INLINE_BYTES || turn.isOpen() || Thread.currentThread().isVirtual()) {
      together(burst);
      return;
    }
    turn.begin();
    try {
      turn.gather(burst, Loop::runOrEnqueue);
    } finally {
      turn.end();
    }
  }

  /** Starts a few short reads as a {@linkplain #together(int, Runnable) small burst}. */
  public static <T> T inlineIfIdle(Supplier<T> reads) {
    List<T> started = new ArrayList<>(1);
    together(0, () -> started.add(reads.get()));
    return started.get(0);
  }

  /** Runs a task at the end of the current turn, or immediately if this thread is not in a turn. */
  public static void atEndOfTurn(Runnable task) {
    DeferredWork.current().atEnd(task);
  }

  @Override
  public void execute(Runnable task) {
    if (isShutdown() || !DeferredWork.current().defer(this, task)) {
      enqueue(List.of(task));
    }
  }

  private void enqueue(List<Runnable> tasks) {
    unfinished.incrementAndGet();
    super.execute(
        tasks.size() == 1 ? tasks.get(0) : () -> tasks.forEach(DeferredWork::runIsolated));
  }

  private void runOrEnqueue(List<Runnable> tasks) {
    if (unfinished.get() > 0 || !running.tryLock()) {
      enqueue(tasks);
      return;
    }
    try {
      tasks.forEach(DeferredWork::runIsolated);
    } finally {
      running.unlock();
    }
  }

  @Override
  protected void beforeExecute(Thread thread, Runnable task) {
    super.beforeExecute(thread, task);
    DeferredWork.current().begin();
    running.lock();
  }

  @Override
  protected void afterExecute(Runnable task, @Nullable Throwable failure) {
    super.afterExecute(task, failure);
    running.unlock();
    // A failure kills the thread, and its replacement would not know about this turn.
    if (unfinished.decrementAndGet() == 0 || ++tasks >= MAX_TASKS_PER_TURN || failure != null) {
      tasks = 0;
      DeferredWork.current().end();
    }
  }
}
