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
 * What one thread puts off: tasks for loops until a burst is whole, sending until its turn ends.
 */
final class DeferredWork {

  private static final ThreadLocal<DeferredWork> OF_THREAD =
      ThreadLocal.withInitial(DeferredWork::new);

  private final Queue<Runnable> atEnd = new ArrayDeque<>();
  private boolean open;

  /** What the burst has for each loop so far; null outside of one. */
  private @Nullable Map<Loop, List<Runnable>> gathered;

  private DeferredWork() {}

  static DeferredWork ofThisThread() {
    return OF_THREAD.get();
  }

  boolean isOpen() {
    return open;
  }

  /** Begins a turn, or goes on with the open one. */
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
      runApart(next);
    }
    open = false;
  }

  /** Runs a burst, and then delivers its tasks loop by loop. One inside another is a part of it. */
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

  /** Keeps a task until the burst is whole; false outside of one. */
  boolean keep(Loop loop, Runnable task) {
    return gathered != null && gathered.computeIfAbsent(loop, none -> new ArrayList<>()).add(task);
  }

  /** A task that fails does not keep those after it from running, as if each had come alone. */
  static void runApart(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException | Error defect) {
      Thread thread = Thread.currentThread();
      thread.getUncaughtExceptionHandler().uncaughtException(thread, defect);
    }
  }
}
