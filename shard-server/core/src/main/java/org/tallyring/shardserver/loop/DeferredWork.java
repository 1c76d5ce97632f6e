package org.tallyring.shardserver.loop;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Per-thread state for {@link Loop}: defers tasks until a burst is complete, and sends until the
 * turn ends.
 */
final class DeferredWork {

  private static final ThreadLocal<DeferredWork> CURRENT =
      ThreadLocal.withInitial(DeferredWork::new);

  private final Queue<Runnable> atEnd = new ArrayDeque<>();
  private boolean open;

  /** The current burst's tasks, by loop; null outside a burst. */
  private @Nullable Map<Loop, List<Runnable>> gathered;

  private DeferredWork() {}

  static DeferredWork current() {
    return CURRENT.get();
  }

  boolean isOpen() {
    return open;
  }

  /** Starts a turn, or continues the open one. */
  void begin() {
    open = true;
  }

  void atEnd(Runnable task) {
    if (open) {
      atEnd.add(task);
    } else {
      task.run();
    }
  }

  void end() {
    for (Runnable next = atEnd.poll(); next != null; next = atEnd.poll()) {
      runIsolated(next);
    }
    open = false;
  }

  /** Runs a burst, then delivers its tasks grouped by loop. A nested burst joins the outer one. */
  void gather(Runnable burst, BiConsumer<Loop, List<Runnable>> deliver) {
    if (gathered != null) {
      burst.run();
      return;
    }
    Map<Loop, List<Runnable>> tasks = new LinkedHashMap<>();
    gathered = tasks;
    try {
      burst.run();
    } finally {
      gathered = null;
      tasks.forEach(deliver);
    }
  }

  /** Defers a task until the burst is complete; returns false outside a burst. */
  boolean defer(Loop loop, Runnable task) {
    return gathered != null && gathered.computeIfAbsent(loop, none -> new ArrayList<>()).add(task);
  }

  /** Reports a task's failure to the uncaught exception handler, so that later tasks still run. */
  static void runIsolated(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException | Error e) {
      Thread thread = Thread.currentThread();
      thread.getUncaughtExceptionHandler().uncaughtException(thread, e);
    }
  }
}
