package org.tallyring.shardserver.journal.placement;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.apache.bookkeeper.client.BookiesHealthInfo;
import org.apache.bookkeeper.client.DistributionSchedule.WriteSet;
import org.apache.bookkeeper.net.BookieId;

/**
 * Orders replicas for reading: healthy bookies first, then those that were recently slow or failed,
 * then suspect or unregistered ones. BookKeeper waits 0.5 s before a speculative read from the next
 * replica, for each chunk of a replay, so a hung bookie must not come first. The sort is stable,
 * which keeps reads spread out. Thread-safe.
 */
final class ReadOrder {

  /** As long as BookKeeper remembers failed reads. */
  private static final long SLOW_NANOS = 60_000_000_000L;

  private final LongSupplier nanoTime;
  private final Predicate<BookieId> suspect;
  private final Map<BookieId, Long> slowSince = new ConcurrentHashMap<>();
  private volatile Set<BookieId> registered = Set.of();

  ReadOrder(LongSupplier nanoTime, Predicate<BookieId> suspect) {
    this.nanoTime = nanoTime;
    this.suspect = suspect;
  }

  /** Sets the registered bookies, including read-only ones. */
  void registered(Collection<BookieId> bookies) {
    registered = Set.copyOf(bookies);
  }

  /** Marks a bookie as slow because a speculative read has overtaken it. */
  void slow(BookieId bookie) {
    slowSince.put(bookie, nanoTime.getAsLong());
  }

  /**
   * Sorts a write set in place.
   *
   * @param ensemble the bookies that its indexes refer to
   */
  WriteSet sort(List<BookieId> ensemble, BookiesHealthInfo health, WriteSet writeSet) {
    int sorted = 0;
    for (int wanted = 0; wanted <= 2; wanted++) {
      for (int i = sorted; i < writeSet.size(); i++) {
        if (penalty(ensemble.get(writeSet.get(i)), health) == wanted) {
          writeSet.moveAndShift(i, sorted++);
        }
      }
    }
    return writeSet;
  }

  private int penalty(BookieId bookie, BookiesHealthInfo health) {
    if (!registered.contains(bookie) || suspect.test(bookie)) {
      return 2;
    }
    return isSlow(bookie) || health.getBookieFailureHistory(bookie) >= 0 ? 1 : 0;
  }

  private boolean isSlow(BookieId bookie) {
    Long since = slowSince.get(bookie);
    return since != null && nanoTime.getAsLong() - since < SLOW_NANOS;
  }
}
