package org.tallyring.shardserver.journal.bookie;

import static java.util.Objects.requireNonNull;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.function.BiConsumer;
import org.apache.bookkeeper.bookie.Bookie;
import org.apache.bookkeeper.bookie.BookieException;
import org.apache.bookkeeper.bookie.CheckpointSource;
import org.apache.bookkeeper.bookie.CheckpointSource.Checkpoint;
import org.apache.bookkeeper.bookie.Checkpointer;
import org.apache.bookkeeper.bookie.LedgerDirsManager;
import org.apache.bookkeeper.bookie.LedgerDirsManager.NoWritableLedgerDirException;
import org.apache.bookkeeper.bookie.LockedEntryLogger;
import org.apache.bookkeeper.bookie.SortedLedgerStorage;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.meta.LedgerManager;
import org.apache.bookkeeper.proto.checksum.DigestManager;
import org.apache.bookkeeper.stats.StatsLogger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.shardserver.disk.DiskSpace;

/**
 * Keeps a bookie whose disk has failed from misleading the recovery of a ledger. BookKeeper
 * instantiates it by name. Thread-safe.
 *
 * <p>A failed bookie closes its storage up to a second before its port. Meanwhile it would report
 * unflushed ledgers as missing, and a recovery would truncate their acknowledged entries.
 *
 * <p>Its journal is preallocated and has no checksums, so a torn write is replayed as an entry that
 * ends in zeros. A ledger cannot be recovered if every reachable replica ends in such an entry.
 *
 * <p>Its disk may be stale, so it reports an entry as missing only if {@link Limbo} allows it.
 *
 * <p>Its disk may be full, so it accepts an entry only within its {@link WriteAllowance}, and takes
 * the further checkpoints of {@link #followDisk}. It rejects the copies of a repair much earlier,
 * whichever release sends them.
 */
public final class GuardedLedgerStorage extends SortedLedgerStorage {

  private static final Logger log = LoggerFactory.getLogger(GuardedLedgerStorage.class);

  /** The key of every ledger, because none has a password. */
  static final byte[] MASTER_KEY = masterKey();

  /** The unsynced bytes that justify a checkpoint when the bookie is idle. */
  private static final long IDLE_SYNC_BYTES = 1 << 20;

  /** The same on an almost full disk, and the smallest entry log that a full one rolls. */
  private static final long URGENT_SYNC_BYTES = 256 << 10;

  /** A checkpoint that writes all entries so far, and rolls an entry log of this size. */
  private record Sync(Checkpoint checkpoint, long rollBytes) {}

  private final Limbo limbo = new Limbo();
  private final WriteAllowance allowance = new WriteAllowance(this::freeBytes);
  private volatile BiConsumer<Long, Long> onDamagedRead = (ledgerId, entryId) -> {};

  private volatile boolean replaying = true;
  private volatile boolean closed;
  private volatile long repairLimitBytes;
  private volatile @Nullable Sync requested;

  // Set before the start.
  private @Nullable ServerConfiguration conf;
  private @Nullable CheckpointSource journal;
  private @Nullable Checkpointer checkpointer;

  /** The latest checkpoint that was started. Guarded by {@code this}. */
  private @Nullable Checkpoint latest;

  /** Confined to the caller of {@link #followDisk}. */
  private long addedAtLastCheck;

  /** The last replayed entry, if it looks torn. Confined to the starting thread. */
  private @Nullable ByteBuf withheld;

  public GuardedLedgerStorage() {
    super(LockedEntryLogger.newStorage(EntryFrame::isIntact));
  }

  @Override
  public void initialize(
      ServerConfiguration conf,
      LedgerManager ledgers,
      LedgerDirsManager directories,
      LedgerDirsManager indexes,
      StatsLogger stats,
      ByteBufAllocator allocator)
      throws IOException {
    this.conf = conf;
    super.initialize(conf, ledgers, directories, indexes, stats, allocator);
  }

  @Override
  public void setCheckpointSource(CheckpointSource source) {
    journal = source;
    super.setCheckpointSource(source);
  }

  @Override
  public void setCheckpointer(Checkpointer thread) {
    checkpointer = thread;
    super.setCheckpointer(
        new Checkpointer() {
          @Override
          public void startCheckpoint(Checkpoint checkpoint) {
            startInOrder(checkpoint);
          }

          @Override
          public void start() {
            thread.start();
          }
        });
  }

  /** An overtaken checkpoint would move the journal's mark back into a deleted file. */
  private synchronized void startInOrder(@Nullable Checkpoint checkpoint) {
    if (checkpoint != null && (latest == null || checkpoint.compareTo(latest) >= 0)) {
      latest = checkpoint;
      requireNonNull(checkpointer).startCheckpoint(checkpoint);
    }
  }

  private long freeBytes() {
    return requireNonNull(conf).getLedgerDirs()[0].getUsableSpace();
  }

  /** Throws if a repair would take the space that increments need. */
  void requireRoomForRepair() throws IOException {
    if (freeBytes() < repairLimitBytes) {
      throw new IOException(
          "repairs are paused until the disk has %d MiB free".formatted(repairLimitBytes >> 20));
    }
  }

  /**
   * Starts a checkpoint if one is due. BookKeeper takes one only when an entry log is full. A start
   * after a crash would then need room for that many entries, and the last log and the journal
   * would keep their garbage for as long as writes are rejected.
   *
   * @param reclaim whether to collect and compact all garbage now
   */
  synchronized void followDisk(DiskSpace disk, boolean reclaim) {
    allowance.measured(disk.freeBytes());
    repairLimitBytes = disk.repairLimitBytes();
    boolean idle = allowance.added() == addedAtLastCheck;
    addedAtLastCheck = allowance.added();
    boolean due =
        reclaim
            || (disk.isAlmostFull() && allowance.unsynced() >= URGENT_SYNC_BYTES)
            || (idle && allowance.unsynced() >= IDLE_SYNC_BYTES);
    if (due && requested == null) {
      Checkpoint checkpoint = requireNonNull(journal).newCheckpoint();
      requested =
          new Sync(
              checkpoint,
              reclaim ? URGENT_SYNC_BYTES : requireNonNull(conf).getEntryLogSizeLimit());
      startInOrder(checkpoint);
    }
    if (reclaim) {
      forceGC(true, true);
    }
  }

  @Override
  public void checkpoint(Checkpoint checkpoint) throws IOException {
    long added = allowance.added();
    Sync sync = requested;
    if (sync == null) {
      super.checkpoint(checkpoint);
    } else {
      try {
        // The first skips the memtable if an append swaps it at that moment.
        flush();
        flush();
        ((LockedEntryLogger) getEntryLogger()).rollAt(sync.rollBytes);
        // Unlike flush(), these also write what an earlier failure has left.
        getEntryLogger().flush();
        flushEntriesLocationsIndex();
      } finally {
        if (sync.checkpoint == checkpoint) {
          requested = null;
        }
      }
    }
    allowance.synced(added);
  }

  Limbo limbo() {
    return limbo;
  }

  /** Sets the listener for the ledger and entry id of a damaged entry. It must not block. */
  void onDamagedRead(BiConsumer<Long, Long> listener) {
    onDamagedRead = listener;
  }

  private static byte[] masterKey() {
    try {
      return DigestManager.generateMasterKey(new byte[0]);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  /** A damaged key would make the bookie reject, and so abort, every recovery of the ledger. */
  @Override
  public byte[] readMasterKey(long ledgerId) throws IOException, BookieException {
    // Throws if the ledger does not exist.
    var _ = super.readMasterKey(ledgerId);
    return MASTER_KEY;
  }

  /** The replay caches the journal's key, so a damaged one must fail the start. */
  @Override
  public void setMasterKey(long ledgerId, byte[] key) throws IOException {
    if (replaying && !Arrays.equals(key, MASTER_KEY)) {
      throw new IOException("the journal has a damaged key of ledger " + ledgerId);
    }
    super.setMasterKey(ledgerId, key);
  }

  @Override
  public long addEntry(ByteBuf entry) throws IOException {
    if (replaying) {
      if (withheld != null) {
        // It was not the last write, so it may be acknowledged and must not appear to be missing.
        super.addEntry(withheld);
        withheld = null;
      }
      if (looksTorn(entry.slice())) {
        withheld = Unpooled.copiedBuffer(entry);
        return withheld.getLong(Long.BYTES);
      }
    } else {
      if (EntryFrame.isCopy(entry)) {
        requireRoomForRepair();
      }
      if (!allowance.take(entry.readableBytes())) {
        // The bookie becomes read-only, until DiskGuard finds room again.
        throw new NoWritableLedgerDirException("the disk has no room for the entry");
      }
    }
    return super.addEntry(entry);
  }

  private static boolean looksTorn(ByteBuf entry) {
    int size = entry.readableBytes();
    return size >= EntryFrame.PAYLOAD_OFFSET
        && entry.getByte(size - 1) == 0
        && !EntryFrame.isIntact(entry);
  }

  /** Called after the journal's replay. */
  @Override
  public void start() {
    replaying = false;
    if (withheld != null) {
      log.info("Discarded a torn write to ledger {} at the journal's end", withheld.getLong(0));
      withheld = null;
    }
    super.start();
  }

  @Override
  public void shutdown() throws InterruptedException {
    closed = true;
    super.shutdown();
  }

  @Override
  public ByteBuf getEntry(long ledgerId, long entryId) throws IOException, BookieException {
    ByteBuf entry;
    try {
      entry = storedEntry(ledgerId, entryId);
    } catch (IOException | RuntimeException e) {
      requireOpen();
      if (!isAbsence(e)) {
        reportDamage(ledgerId, entryId);
        throw new IOException(
            "entry %d of ledger %d is unreadable".formatted(entryId, ledgerId), e);
      }
      if (!limbo.mayDeny(ledgerId, entryId)) {
        throw BookieException.create(BookieException.Code.DataUnknownException);
      }
      throw e;
    }
    if (!EntryFrame.isIntact(entry)) {
      try {
        reportDamage(ledgerId, entryId);
      } catch (Bookie.NoEntryException discarded) {
        entry.release();
        throw discarded;
      }
    }
    // The client verifies the checksum too, and then reads another replica.
    return entry;
  }

  private void reportDamage(long ledgerId, long entryId) throws Bookie.NoEntryException {
    if (limbo.isDiscarded(ledgerId, entryId)) {
      throw new Bookie.NoEntryException(ledgerId, entryId);
    }
    onDamagedRead.accept(ledgerId, entryId);
  }

  /** Reads an entry without any guard. */
  ByteBuf storedEntry(long ledgerId, long entryId) throws IOException, BookieException {
    return super.getEntry(ledgerId, entryId);
  }

  static boolean isAbsence(Exception failure) {
    return failure instanceof Bookie.NoEntryException
        || failure instanceof Bookie.NoLedgerException;
  }

  @Override
  public boolean ledgerExists(long ledgerId) throws IOException {
    boolean exists = super.ledgerExists(ledgerId);
    requireOpen();
    return exists;
  }

  @Override
  public boolean isFenced(long ledgerId) throws IOException {
    return limbo.isFenced(ledgerId) || super.isFenced(ledgerId);
  }

  @Override
  public long getLastAddConfirmed(long ledgerId) throws IOException {
    try {
      return super.getLastAddConfirmed(ledgerId);
    } catch (IOException e) {
      requireOpen();
      throw e;
    }
  }

  @Override
  public boolean setFenced(long ledgerId) throws IOException {
    try {
      return super.setFenced(ledgerId);
    } catch (IOException e) {
      requireOpen();
      throw e;
    }
  }

  /** Replaces the result of a closed storage, which finds no unflushed ledger or entry. */
  void requireOpen() throws IOException {
    if (closed) {
      throw new IOException("the bookie is stopping");
    }
  }
}
