package org.tallyring.shardserver.ownership.term;

import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Notifies waiters when any range of the shard applies an entry, or starts or stops serving, so
 * that subscribers need not poll idle ranges. Thread-safe.
 */
public final class ChangeNotifier {

  /** A more recent change may not be in the published rankings yet. */
  private static final Duration PUBLISHED_AFTER = RangeQueries.PUBLISH_EVERY.plusMillis(10);

  private final LongSupplier nanoTime;
  private final ScheduledExecutorService timer;
  private final Queue<CompletableFuture<Boolean>> waiting = new ConcurrentLinkedQueue<>();
  private volatile long changedAtNanos;

  ChangeNotifier(LongSupplier nanoTime, ScheduledExecutorService timer) {
    this.nanoTime = nanoTime;
    this.timer = timer;
    this.changedAtNanos = nanoTime.getAsLong();
  }

  /** Records a change and wakes all waiters. */
  void signal() {
    changedAtNanos = nanoTime.getAsLong();
    if (!waiting.isEmpty()) {
      // A copy, because a woken waiter may wait again.
      List.copyOf(waiting).forEach(each -> each.complete(true));
    }
  }

  /**
   * Completes with true at the next change, or with false on timeout. After a very recent change,
   * completes with true once that is published. A caller that stops waiting must complete the
   * future.
   */
  @SuppressWarnings("CollectionUndefinedEquality") // Waiters are compared by identity.
  public CompletableFuture<Boolean> next(Duration timeout) {
    CompletableFuture<Boolean> next = new CompletableFuture<>();
    waiting.add(next);

    boolean unpublished = nanoTime.getAsLong() - changedAtNanos < PUBLISHED_AFTER.toNanos();
    Duration longest =
        unpublished && timeout.compareTo(PUBLISHED_AFTER) > 0 ? PUBLISHED_AFTER : timeout;
    Future<?> pending =
        timer.schedule(() -> next.complete(unpublished), longest.toNanos(), TimeUnit.NANOSECONDS);
    var _ =
        next.thenRun(() -> {
          waiting.remove(next);
          pending.cancel(false);
        });
    return next;
  }

  /** A token that differs after each change. */
  public long latest() {
    return changedAtNanos;
  }

  int waiting() {
    return waiting.size();
  }
}
