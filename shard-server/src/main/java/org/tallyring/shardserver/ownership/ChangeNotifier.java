package org.tallyring.shardserver.ownership;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Lets somebody wait until something happens in any range of the shard: it has applied an entry, or
 * begins or ceases to be served here. Whoever follows the ranges then needs not ask again and again
 * while nothing does. Thread-safe.
 */
public final class ChangeNotifier {

  /** What came less than this ago may not be in the published rankings yet. */
  private static final Duration PUBLISHED_AFTER = RangeQueries.PUBLISH_EVERY.plusMillis(10);

  private final LongSupplier nanoTime;
  private final Set<CompletableFuture<Boolean>> waiting = ConcurrentHashMap.newKeySet();
  private volatile long toldAt;

  /** Nothing has happened yet. */
  ChangeNotifier(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.toldAt = nanoTime.getAsLong();
  }

  /** Something has happened. */
  void tell() {
    toldAt = nanoTime.getAsLong();
    if (!waiting.isEmpty()) {
      waiting.forEach(each -> each.complete(true));
    }
  }

  /**
   * Completes with true at the next news, with false when the patience ends without any. If there
   * were some a moment ago it completes with true when those can be read. To be completed by who
   * needs it no more.
   */
  public CompletableFuture<Boolean> next(Duration patience) {
    CompletableFuture<Boolean> next = new CompletableFuture<>();
    waiting.add(next);
    next.thenAccept(told -> waiting.remove(next));
    boolean unpublished = nanoTime.getAsLong() - toldAt < PUBLISHED_AFTER.toNanos();
    Duration longest =
        unpublished && patience.compareTo(PUBLISHED_AFTER) > 0 ? PUBLISHED_AFTER : patience;
    return next.completeOnTimeout(unpublished, longest.toNanos(), TimeUnit.NANOSECONDS);
  }

  /** Another number after each news. */
  public long latest() {
    return toldAt;
  }

  /** How many wait. */
  int waiting() {
    return waiting.size();
  }
}
