package org.apache.bookkeeper.bookie;

import java.io.IOException;
import org.apache.bookkeeper.bookie.BookieException.EntryLogMetadataMapException;
import org.apache.bookkeeper.bookie.storage.EntryLogger;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.meta.LedgerManager;
import org.apache.bookkeeper.stats.StatsLogger;

/**
 * A garbage collector that can reclaim the space of a full disk. It is in BookKeeper's package,
 * because it overrides a package-private method.
 */
final class FullDiskCollector extends GarbageCollectorThread {

  /** The default of 80% could leave four times the reserve as garbage. */
  private static final double FORCED_THRESHOLD = 0.95;

  private static final long MARGIN_BYTES = 1 << 20;

  FullDiskCollector(
      ServerConfiguration conf,
      LedgerManager ledgers,
      LedgerDirsManager directories,
      CompactableLedgerStorage storage,
      EntryLogger logger,
      StatsLogger stats)
      throws IOException {
    super(conf, ledgers, directories, storage, logger, stats);
  }

  /** Only a full disk forces a collection. */
  @Override
  void doCompactEntryLogs(double threshold, long maxTimeMillis)
      throws EntryLogMetadataMapException {
    super.doCompactEntryLogs(isInForceGC() ? FORCED_THRESHOLD : threshold, maxTimeMillis);
  }

  /** Skips a log whose live entries do not fit. The emptiest logs come first, and make room. */
  @Override
  protected void compactEntryLog(EntryLogMetadata log) {
    long free = ledgerDirsManager.getAllLedgerDirs().get(0).getUsableSpace();
    if (log.getRemainingSize() * 3 / 2 + MARGIN_BYTES <= free) {
      super.compactEntryLog(log);
    }
  }
}
