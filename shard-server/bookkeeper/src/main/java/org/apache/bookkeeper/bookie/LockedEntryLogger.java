package org.apache.bookkeeper.bookie;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.util.function.Predicate;
import org.apache.bookkeeper.bookie.storage.EntryLogScanner;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.meta.LedgerManager;
import org.apache.bookkeeper.stats.StatsLogger;

/**
 * Rolls the entry log under the lock that appends hold. It is in BookKeeper's package, because the
 * methods that it overrides are package-private. Thread-safe.
 *
 * <p>BookKeeper rolls without that lock after a memtable flush and before a checkpoint, while
 * compaction appends and rolls too. A log then grows after readers have cached its final size, or
 * its index is written into the middle of an entry.
 */
public final class LockedEntryLogger extends DefaultEntryLogger {

  private final Predicate<ByteBuf> isIntact;

  LockedEntryLogger(
      Predicate<ByteBuf> isIntact,
      ServerConfiguration conf,
      LedgerDirsManager directories,
      EntryLogListener listener,
      StatsLogger stats,
      ByteBufAllocator allocator)
      throws IOException {
    super(conf, directories, listener, stats, allocator);
    this.isIntact = isIntact;
  }

  /**
   * Creates the storage below a {@link SortedLedgerStorage}, with this logger and a {@link
   * FullDiskCollector}.
   */
  public static InterleavedLedgerStorage newStorage(Predicate<ByteBuf> isIntact) {
    return new InterleavedLedgerStorage() {
      @Override
      void initializeWithEntryLogListener(
          ServerConfiguration conf,
          LedgerManager ledgers,
          LedgerDirsManager directories,
          LedgerDirsManager indexes,
          EntryLogListener listener,
          StatsLogger stats,
          ByteBufAllocator allocator)
          throws IOException {
        var logger = new LockedEntryLogger(isIntact, conf, directories, listener, stats, allocator);
        initializeWithEntryLogger(conf, ledgers, directories, indexes, logger, stats);
        // The collector that this replaces has not started.
        gcThread =
            new FullDiskCollector(conf, ledgers, directories, this, logger, stats.scope("gc"));
      }
    };
  }

  /** Skips damaged entries, which compaction would put in the place of their repaired copies. */
  @Override
  public void scanEntryLog(long logId, EntryLogScanner scanner) throws IOException {
    super.scanEntryLog(
        logId,
        new EntryLogScanner() {
          @Override
          public boolean accept(long ledgerId) {
            return scanner.accept(ledgerId);
          }

          @Override
          public void process(long ledgerId, long offset, ByteBuf entry) throws IOException {
            if (isIntact.test(entry)) {
              scanner.process(ledgerId, offset, entry);
            }
          }
        });
  }

  /** Starts a new entry log if the current one has this size, so that it can be collected. */
  public void rollAt(long bytes) throws IOException {
    EntryLogManagerBase logs = (EntryLogManagerBase) getEntryLogManager();
    synchronized (logs) {
      BufferedLogChannel current = logs.getCurrentLogForLedger(UNASSIGNED_LEDGERID);
      if (current != null && current.position() >= bytes) {
        logs.createNewLog(UNASSIGNED_LEDGERID);
      }
    }
  }

  @Override
  void prepareSortedLedgerStorageCheckpoint(long flushedBytes) throws IOException {
    synchronized (getEntryLogManager()) {
      super.prepareSortedLedgerStorageCheckpoint(flushedBytes);
    }
  }

  @Override
  boolean commitEntryMemTableFlush() throws IOException {
    synchronized (getEntryLogManager()) {
      return super.commitEntryMemTableFlush();
    }
  }
}
