package org.tallyring.shardserver.journal.bookie;

import static org.apache.bookkeeper.proto.checksum.DigestManager.METADATA_LENGTH;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.zip.CRC32C;
import org.apache.bookkeeper.bookie.BookieException;
import org.apache.bookkeeper.bookie.LockedEntryLogger;
import org.apache.bookkeeper.bookie.SortedLedgerStorage;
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
 */
public final class GuardedLedgerStorage extends SortedLedgerStorage {

  private static final Logger log = LoggerFactory.getLogger(GuardedLedgerStorage.class);

  private static final int PAYLOAD_OFFSET = METADATA_LENGTH + Integer.BYTES;

  private volatile boolean replaying = true;
  private volatile boolean closed;

  /** The last replayed entry, if it looks torn. Confined to the starting thread. */
  private @Nullable ByteBuf withheld;

  public GuardedLedgerStorage() {
    super(LockedEntryLogger.newStorage());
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
    if (size < PAYLOAD_OFFSET || entry.getByte(size - 1) != 0) {
      return false;
    }
    CRC32C digest = new CRC32C();
    digest.update(entry.nioBuffer(0, METADATA_LENGTH));
    digest.update(entry.nioBuffer(PAYLOAD_OFFSET, size - PAYLOAD_OFFSET));
    return (int) digest.getValue() != entry.getInt(METADATA_LENGTH);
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
    try {
      return super.getEntry(ledgerId, entryId);
    } catch (IOException e) {
      throw maskIfClosed(e);
    }
  }

  @Override
  public long getLastAddConfirmed(long ledgerId) throws IOException {
    try {
      return super.getLastAddConfirmed(ledgerId);
    } catch (IOException e) {
      throw maskIfClosed(e);
    }
  }

  @Override
  public boolean setFenced(long ledgerId) throws IOException {
    try {
      return super.setFenced(ledgerId);
    } catch (IOException e) {
      throw maskIfClosed(e);
    }
  }

  /** BookKeeper reports a missing ledger or entry by subclasses of {@link IOException}. */
  private IOException maskIfClosed(IOException failure) {
    return closed ? new IOException("the bookie is stopping", failure) : failure;
  }
}
