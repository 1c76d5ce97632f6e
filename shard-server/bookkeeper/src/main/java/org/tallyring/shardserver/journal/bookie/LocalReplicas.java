package org.tallyring.shardserver.journal.bookie;

import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.bookkeeper.bookie.Bookie;
import org.apache.bookkeeper.bookie.BookieException;
import org.apache.bookkeeper.proto.BookieProtocol;

/** Reads and writes this bookie's entries for their repair. Calls block. */
final class LocalReplicas {

  enum Condition {
    INTACT,
    ABSENT,
    DAMAGED
  }

  /** An entry's condition. Only an intact one has a size, and names an acknowledged entry. */
  record Entry(Condition condition, int bytes, long lastAcknowledged) {}

  private static final Entry ABSENT_ENTRY = new Entry(Condition.ABSENT, 0, -1);
  private static final Entry DAMAGED_ENTRY = new Entry(Condition.DAMAGED, 0, -1);
  private static final long WRITE_TIMEOUT_SECONDS = 30;

  private final Bookie bookie;
  private final GuardedLedgerStorage storage;

  LocalReplicas(Bookie bookie) {
    this.bookie = bookie;
    storage = (GuardedLedgerStorage) bookie.getLedgerStorage();
  }

  /**
   * Reads an entry and verifies its checksum.
   *
   * @throws IOException if the bookie is stopping
   */
  Entry inspect(long ledgerId, long entryId) throws IOException {
    ByteBuf frame;
    try {
      frame = storage.storedEntry(ledgerId, entryId);
    } catch (IOException | BookieException | RuntimeException e) {
      storage.requireOpen();
      return GuardedLedgerStorage.isAbsence(e) ? ABSENT_ENTRY : DAMAGED_ENTRY;
    }
    try {
      return EntryFrame.isIntact(frame)
          ? new Entry(Condition.INTACT, frame.readableBytes(), EntryFrame.lastAcknowledged(frame))
          : DAMAGED_ENTRY;
    } finally {
      frame.release();
    }
  }

  /** The last entry that this replica proves to be acknowledged, or -1. */
  long lastAcknowledged(long ledgerId) throws IOException {
    return inspect(ledgerId, BookieProtocol.LAST_ADD_CONFIRMED).lastAcknowledged();
  }

  boolean isFenced(long ledgerId) throws IOException {
    return storage.ledgerExists(ledgerId) && storage.isFenced(ledgerId);
  }

  void requireRoomForRepair() throws IOException {
    storage.requireRoomForRepair();
  }

  /** Stores entries durably, also in a fenced ledger. */
  void store(List<ByteBuf> frames, boolean replacing) throws Exception {
    if (bookie.isReadOnly()) {
      throw new IOException("the bookie is read-only");
    }
    List<CompletableFuture<Integer>> writes = new ArrayList<>();
    for (ByteBuf frame : frames) {
      CompletableFuture<Integer> write = new CompletableFuture<>();
      bookie.recoveryAddEntry(
          frame,
          (code, ledger, entry, address, context) -> write.complete(code),
          null,
          GuardedLedgerStorage.MASTER_KEY);
      writes.add(write);
    }
    for (CompletableFuture<Integer> write : writes) {
      if (write.get(WRITE_TIMEOUT_SECONDS, TimeUnit.SECONDS) != BookieProtocol.EOK) {
        throw new IOException("the bookie's journal rejected an entry");
      }
    }
    if (replacing) {
      // Reads prefer the index, which points to the damaged entry until the flush.
      storage.flush();
    }
  }
}
