package org.tallyring.shardserver.journal.ledger;

import com.google.common.base.Throwables;
import com.google.common.util.concurrent.Uninterruptibles;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs blocking reads on the calling thread and on helpers. The caller never waits for a helper to
 * start, so a busy or stopped pool only makes the reads serial.
 */
final class ConcurrentReads<T> {
  static final int MAX_HELPERS = 7;

  private final List<T> items;
  private final Consumer<T> read;
  private final AtomicInteger next = new AtomicInteger();
  private final CountDownLatch remaining;
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();

  private ConcurrentReads(List<T> items, Consumer<T> read) {
    this.items = items;
    this.read = read;
    this.remaining = new CountDownLatch(items.size());
  }

  /** Returns when all reads have ended. After a failure, skips the rest and throws it. */
  static <T> void run(List<T> items, Consumer<T> read, Executor helpers) {
    ConcurrentReads<T> reads = new ConcurrentReads<>(items, read);
    for (int i = 0; i < Math.min(MAX_HELPERS, items.size() - 1); i++) {
      helpers.execute(reads::work);
    }
    reads.work();
    Uninterruptibles.awaitUninterruptibly(reads.remaining);
    Throwable failed = reads.failure.get();
    if (failed != null) {
      Throwables.throwIfUnchecked(failed);
    }
  }

  private void work() {
    for (int i = next.getAndIncrement(); i < items.size(); i = next.getAndIncrement()) {
      try {
        if (failure.get() == null) {
          read.accept(items.get(i));
        }
      } catch (RuntimeException | Error e) {
        failure.compareAndSet(null, e);
      } finally {
        remaining.countDown();
      }
    }
  }
}
