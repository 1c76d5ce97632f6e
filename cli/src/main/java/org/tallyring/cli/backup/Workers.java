package org.tallyring.cli.backup;

import com.google.common.base.Throwables;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collections;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.IntConsumer;
import org.tallyring.cli.console.CliException;

/** Runs numbered tasks on several threads, starting them in order. */
final class Workers {

  /** Hides the latency of fsync and S3, and leaves the cluster room for writes. */
  static final int THREADS = 8;

  interface Task {
    void run(int index) throws IOException;
  }

  private final int count;
  private final IntConsumer onStart;
  private final NavigableMap<Integer, Throwable> failures = new TreeMap<>();
  private int next;

  private Workers(int count, IntConsumer onStart) {
    this.count = count;
    this.onStart = onStart;
  }

  /**
   * Runs the tasks from 0 to {@code count}, exclusive. After a failure, it starts no more, waits
   * for the running ones, and throws the failure with the lowest index. All tasks before that one
   * have succeeded.
   *
   * @param onStart called in order, by one thread at a time
   */
  static void forEach(int count, int threads, IntConsumer onStart, Task task) throws IOException {
    Workers workers = new Workers(count, onStart);
    ExecutorService pool = Executors.newCachedThreadPool();
    try {
      pool.invokeAll(
          Collections.nCopies(
              Math.min(count, threads), Executors.callable(() -> workers.work(task))));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      workers.fail(-1, CliException.failed("interrupted", e));
    } finally {
      pool.shutdownNow();
    }
    workers.throwFirstFailure();
  }

  static void forEach(int count, IntConsumer onStart, Task task) throws IOException {
    forEach(count, THREADS, onStart, task);
  }

  private void work(Task task) {
    int index = 0;
    try {
      for (index = take(); index < count; index = take()) {
        task.run(index);
      }
    } catch (UncheckedIOException e) {
      fail(index, Objects.requireNonNull(e.getCause()));
    } catch (IOException | RuntimeException | Error e) {
      fail(index, e);
    }
  }

  private synchronized int take() {
    if (next == count || !failures.isEmpty()) {
      return count;
    }
    onStart.accept(next);
    return next++;
  }

  private synchronized void fail(int index, Throwable failure) {
    failures.put(index, failure);
  }

  private synchronized void throwFirstFailure() throws IOException {
    if (!failures.isEmpty()) {
      Throwable first = failures.firstEntry().getValue();
      Throwables.throwIfUnchecked(first);
      throw (IOException) first;
    }
  }
}
