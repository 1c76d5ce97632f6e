package org.tallyring.shardserver.journal.placement;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.apache.bookkeeper.client.BookiesHealthInfo;
import org.apache.bookkeeper.client.DistributionSchedule.WriteSet;
import org.apache.bookkeeper.net.BookieId;

/**
 * Which of the bookies with a copy is asked first: one that is registered and answered of late,
 * then one that did not, then one that is not registered. BookKeeper asks the next one after two
 * seconds without an answer, for each chunk of a replay again, so a bookie that hangs must not be
 * first. Among equals the order stays, which spreads the reads. Thread-safe.
 */
final class ReadOrder {

  /** As long as BookKeeper remembers failed reads. */
  private static final long SLOW_NANOS = 60_000_000_000L;

  private final LongSupplier nanoTime;
  private final Map<BookieId, Long> slowSince = new ConcurrentHashMap<>();
  private volatile Set<BookieId> registered = Set.of();

  ReadOrder(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /** Sets which bookies are registered, those that take no entries among them. */
  void registered(Collection<BookieId> bookies) {
    registered = Set.copyOf(bookies);
  }

  /** Notes a bookie that another one has overtaken. */
  void slow(BookieId bookie) {
    slowSince.put(bookie, nanoTime.getAsLong());
  }

  /**
   * Sorts the places of the copies.
   *
   * @param ensemble the bookies by place
   */
  WriteSet sort(List<BookieId> ensemble, BookiesHealthInfo health, WriteSet copies) {
    int sorted = 0;
    for (int wanted = 0; wanted <= 2; wanted++) {
      for (int i = sorted; i < copies.size(); i++) {
        if (doubt(ensemble.get(copies.get(i)), health) == wanted) {
          copies.moveAndShift(i, sorted++);
        }
      }
    }
    return copies;
  }

  private int doubt(BookieId bookie, BookiesHealthInfo health) {
    if (!registered.contains(bookie)) {
      return 2;
    }
    return isSlow(bookie) || health.getBookieFailureHistory(bookie) >= 0 ? 1 : 0;
  }

  private boolean isSlow(BookieId bookie) {
    Long since = slowSince.get(bookie);
    return since != null && nanoTime.getAsLong() - since < SLOW_NANOS;
  }
}
