package org.tallyring.shardserver.journal.ledger;

import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.bookkeeper.client.ReroutedBookKeeper;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.shardserver.disk.BookieDisks;
import org.tallyring.shardserver.disk.DiskShortage;
import org.tallyring.shardserver.journal.placement.ZonePlacement;
import org.tallyring.shardserver.journal.transport.DiskQueries;
import org.tallyring.shardserver.loop.LoggingScheduler;

/**
 * Polls the disks of the bookies on its own thread, to stop increments before they use the reserve.
 * It needs no ZooKeeper while enough bookies have room. Thread-safe.
 */
final class DiskMonitor implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(DiskMonitor.class);

  /** At peak throughput, the reserve of a small disk lasts about a second. */
  private static final long TICK_MILLIS = 250;

  private static final int TICKS_PER_POLL_WITH_ROOM = 4;
  private static final long METADATA_TIMEOUT_SECONDS = 1;

  private final ReroutedBookKeeper client;
  private final AvailableBookies bookies;
  private final Runnable onShortage;
  private final ScheduledExecutorService thread = LoggingScheduler.daemon("disk-monitor");
  private volatile Optional<DiskShortage> shortage = Optional.empty();
  private volatile long largestReserve;

  // Confined to the thread.
  private final BookieDisks disks = new BookieDisks();
  private long ticks;

  /** Calls {@code onShortage} each time that a shortage begins. */
  DiskMonitor(ReroutedBookKeeper client, AvailableBookies bookies, Runnable onShortage) {
    this.onShortage = onShortage;
    this.client = client;
    this.bookies = bookies;
  }

  void start() {
    var _ = thread.scheduleWithFixedDelay(this::poll, 0, TICK_MILLIS, TimeUnit.MILLISECONDS);
  }

  Optional<DiskShortage> shortage() {
    return shortage;
  }

  /** The largest reserve of a writable bookie; 0 before the first poll. */
  long largestReserve() {
    return largestReserve;
  }

  private void poll() {
    if (ticks++ % TICKS_PER_POLL_WITH_ROOM != 0 && !disks.isAnyAlmostFull()) {
      return;
    }
    DiskQueries.update(disks, client, ((ZonePlacement) client.placement()).writable());
    largestReserve = disks.largestReserve();
    int required = bookies.quorum().map(Quorum::acks).orElse(Integer.MAX_VALUE);
    Optional<DiskShortage> found =
        disks.shortage(required, disks.withRoom() < required ? readOnly() : Set.of());
    boolean before = shortage.isPresent();
    shortage = found;
    if (found.isPresent() && !before) {
      log.warn("Rejecting increments: {}. Reads and deletions continue", found.get().cause());
      onShortage.run();
    } else if (found.isEmpty() && before) {
      log.info("Full disks no longer stop increments");
    }
  }

  private Set<String> readOnly() {
    return client
        .getMetadataClientDriver()
        .getRegistrationClient()
        .getReadOnlyBookies()
        .thenApply(found -> DiskQueries.names(found.getValue()))
        .exceptionally(failure -> Set.of())
        .completeOnTimeout(Set.of(), METADATA_TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .join();
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
