package org.tallyring.shardserver.journal.bookie;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.tallyring.shardserver.disk.DiskSpace;

/**
 * Keeps a bookie's own entries from using up its disk, because a failed write ends the process. It
 * measures the disk only when the last measurement no longer covers an entry. Thread-safe.
 */
final class WriteAllowance {

  /** In the journal, in an entry log, and in another one if a crash has the journal replayed. */
  private static final int COPIES = 3;

  private final LongSupplier freeBytes;
  private final AtomicLong added = new AtomicLong();
  private volatile long synced;
  private volatile long limit;

  WriteAllowance(LongSupplier freeBytes) {
    this.freeBytes = freeBytes;
  }

  /** Counts an entry, unless the disk has no room for it. */
  boolean take(int bytes) {
    if (added.get() + bytes > limit) {
      measured(freeBytes.getAsLong());
      if (added.get() + bytes > limit) {
        return false;
      }
    }
    added.addAndGet(bytes);
    return true;
  }

  void measured(long free) {
    limit = added.get() + (free - DiskSpace.FLOOR_BYTES - unsynced()) / COPIES;
  }

  /** The bytes of all entries so far. */
  long added() {
    return added.get();
  }

  /** Notes a checkpoint that began at a value of {@link #added}. */
  void synced(long upTo) {
    synced = upTo;
  }

  /** The bytes that a start after a crash would write again. */
  long unsynced() {
    return added.get() - synced;
  }
}
