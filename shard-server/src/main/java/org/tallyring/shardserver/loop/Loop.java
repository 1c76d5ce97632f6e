package org.tallyring.shardserver.loop;

import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Runs tasks one at a time, in the order in which they come. Each sees all that those before it
 * did.
 *
 * <p>Tasks come in bursts: a message brings batches for many ranges, and so does an answer of the
 * bookies. What each of them would send by itself is sent once for all of them at the end of the
 * <em>turn</em>, when nothing more waits: a message, an entry and a wake-up cost far more than what
 * one range has to say. While the loop is never done, a turn ends after {@value #LONGEST_TURN}
 * tasks. Whoever brings such a burst brings it {@link #together}, so that it wakes the loop's
 * thread once, or not at all if it is {@linkplain #together(int, Runnable) light}.
 */
public final class Loop extends ThreadPoolExecutor {

  private static final int LONGEST_TURN = 64;

  /** A thousand increments or so, which keep a thread for less than a millisecond. */
  private static final int LIGHT_BYTES = 16 << 10;

  /** Held by whichever thread runs a task. */
  private final ReentrantLock running = new ReentrantLock();

  /** Tasks that the loop's thread was given and has not finished. */
  private final AtomicInteger unfinished = new AtomicInteger();

  /** Of the present turn. Belongs to the loop's thread. */
  private int tasks;

  /** A loop whose thread has this name. */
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
   * Runs something that gives tasks to loops, and lets each loop have its tasks when all are there.
   *
   * @param burst must not wait for any of the tasks
   */
  public static void together(Runnable burst) {
    DeferredWork.ofThisThread().gather(burst, Loop::enqueue);
  }

  /**
   * As {@link #together(Runnable)}; but if the burst is light, the calling thread itself runs the
   * tasks of all loops that are at rest, as one turn. To wake their threads would cost more than
   * the tasks, and each would send by itself. The caller must hold no lock that a task may want.
   *
   * @param bytes of the batches that the tasks are about
   */
  public static void together(int bytes, Runnable burst) {
    DeferredWork turn = DeferredWork.ofThisThread();
    if (bytes > LIGHT_BYTES || turn.isOpen()) {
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

  /** Runs something at the end of the present turn; at once if this thread is in none. */
  public static void atEndOfTurn(Runnable task) {
    DeferredWork.ofThisThread().atEnd(task);
  }

  @Override
  public void execute(Runnable task) {
    if (isShutdown() || !DeferredWork.ofThisThread().keep(this, task)) {
      enqueue(List.of(task));
    }
  }

  private void enqueue(List<Runnable> tasks) {
    unfinished.incrementAndGet();
    super.execute(tasks.size() == 1 ? tasks.get(0) : () -> tasks.forEach(DeferredWork::runApart));
  }

  private void runOrEnqueue(List<Runnable> tasks) {
    if (unfinished.get() > 0 || !running.tryLock()) {
      enqueue(tasks);
      return;
    }
    try {
      tasks.forEach(DeferredWork::runApart);
    } finally {
      running.unlock();
    }
  }

  @Override
  protected void beforeExecute(Thread thread, Runnable task) {
    super.beforeExecute(thread, task);
    DeferredWork.ofThisThread().begin();
    running.lock();
  }

  @Override
  protected void afterExecute(Runnable task, @Nullable Throwable failure) {
    super.afterExecute(task, failure);
    running.unlock();
    // A failure ends the thread, and the next one knows nothing of this turn.
    if (unfinished.decrementAndGet() == 0 || ++tasks >= LONGEST_TURN || failure != null) {
      tasks = 0;
      DeferredWork.ofThisThread().end();
    }
  }
}
