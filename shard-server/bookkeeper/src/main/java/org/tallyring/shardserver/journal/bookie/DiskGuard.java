package org.tallyring.shardserver.journal.bookie;

import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.bookkeeper.bookie.Bookie;
import org.apache.bookkeeper.client.BKException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.shardserver.coordination.ReplicaSetting;
import org.tallyring.shardserver.disk.BookieDisks;
import org.tallyring.shardserver.disk.DiskSpace;
import org.tallyring.shardserver.loop.LoggingScheduler;

/**
 * Watches a bookie's disk on its own thread: decides whether the bookie is read-only, and reclaims
 * space while the disk is full. It replaces BookKeeper's fixed percentages.
 *
 * <p>A full bookie is read-only while the others can take the writes, which preserves its reserve.
 * Otherwise the shards reject increments, and the bookie stays writable, so that ranges can open
 * and deletions can be erased.
 */
final class DiskGuard implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(DiskGuard.class);
  private static final long TICK_MILLIS = 500;
  private static final int TICKS_PER_RECLAIM = 6;
  private static final int TICKS_PER_REFRESH = 20;
  private static final long CLOSE_TIMEOUT_SECONDS = 5;

  private final DiskMeter meter;
  private final Bookie bookie;
  private final GuardedLedgerStorage storage;
  private final Optional<PeerReplicas> peers;
  private final ScheduledExecutorService thread = LoggingScheduler.daemon("disk-guard");
  private volatile boolean full;

  // Confined to the thread.
  private final BookieDisks peerDisks = new BookieDisks();
  private int requiredPeers = ReplicaSetting.acks(ReplicaSetting.DEFAULT);
  private long ticks;

  private DiskGuard(DiskMeter meter, Bookie bookie, Optional<PeerReplicas> peers) {
    this.meter = meter;
    this.bookie = bookie;
    this.storage = (GuardedLedgerStorage) bookie.getLedgerStorage();
    this.peers = peers;
  }

  /**
   * Starts to watch.
   *
   * @param peers empty in a standalone
   */
  static DiskGuard start(DiskMeter meter, Bookie bookie, Optional<PeerReplicas> peers) {
    DiskGuard guard = new DiskGuard(meter, bookie, peers);
    var _ =
        guard.thread.scheduleWithFixedDelay(guard::check, 0, TICK_MILLIS, TimeUnit.MILLISECONDS);
    return guard;
  }

  /** Does not block. */
  BookieStatus status(boolean connected) {
    return BookieStatus.running(bookie.isReadOnly(), connected, meter.space(), full);
  }

  private void check() {
    if (!bookie.isRunning()) {
      return;
    }
    DiskSpace disk = ++ticks % TICKS_PER_REFRESH == 0 ? meter.refresh() : meter.space();
    full = disk.isFull(full);
    storage.followDisk(disk, full && ticks % TICKS_PER_RECLAIM == 0);
    boolean readOnly = disk.freeBytes() <= DiskSpace.FLOOR_BYTES || (full && havePeersRoom());
    if (readOnly && !bookie.isReadOnly()) {
      log.warn("The bookie is read-only: {}", disk.describe(full));
      var _ = bookie.getStateManager().transitionToReadOnlyMode();
    } else if (!readOnly && bookie.isReadOnly()) {
      var _ = bookie.getStateManager().transitionToWritableMode();
    }
  }

  private boolean havePeersRoom() {
    try {
      if (peers.isPresent()) {
        peers.get().queryDisks(peerDisks);
        // A bookie does not know the setting, so it assumes the highest that the cluster allows.
        requiredPeers =
            ReplicaSetting.acks(
                peers.get().countBookies() < ReplicaSetting.RAISED
                    ? ReplicaSetting.DEFAULT
                    : ReplicaSetting.RAISED);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (Exception e) {
      log.debug("Cannot query the disks of the other bookies; using their last reports", e);
    }
    return peerDisks.withRoom() >= requiredPeers;
  }

  @Override
  public void close() throws BKException {
    thread.shutdownNow();
    try {
      if (thread.awaitTermination(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS) && peers.isPresent()) {
        peers.get().close();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
