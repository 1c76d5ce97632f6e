package org.tallyring.shardserver.journal.bookie;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.function.BiConsumer;
import org.apache.bookkeeper.bookie.Bookie;
import org.apache.bookkeeper.bookie.BookieException;
import org.apache.bookkeeper.bookie.LockedEntryLogger;
import org.apache.bookkeeper.bookie.SortedLedgerStorage;
import org.apache.bookkeeper.proto.checksum.DigestManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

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
 */
public final class GuardedLedgerStorage extends SortedLedgerStorage {

  private static final Logger log = LoggerFactory.getLogger(GuardedLedgerStorage.class);

  /** The key of every ledger, because none has a password. */
  static final byte[] MASTER_KEY = masterKey();

  private final Limbo limbo = new Limbo();
  private volatile BiConsumer<Long, Long> onDamagedRead = (ledgerId, entryId) -> {};

  private volatile boolean replaying = true;
  private volatile boolean closed;

  /** The last replayed entry, if it looks torn. Confined to the starting thread. */
  private @Nullable ByteBuf withheld;

  public GuardedLedgerStorage() {
    super(LockedEntryLogger.newStorage(EntryFrame::isIntact));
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
    var unused = super.readMasterKey(ledgerId);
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
