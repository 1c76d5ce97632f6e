package org.tallyring.shardserver.journal.bookie;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.util.ReferenceCounted;
import java.io.IOException;
import java.util.EnumSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apache.bookkeeper.bookie.Bookie;
import org.apache.bookkeeper.bookie.BookieException;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.api.WriteFlag;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.proto.BookieClient;
import org.apache.bookkeeper.proto.BookieProtocol;
import org.apache.bookkeeper.proto.BookkeeperInternalCallbacks.BatchedReadEntryCallback;
import org.apache.bookkeeper.proto.BookkeeperInternalCallbacks.ForceLedgerCallback;
import org.apache.bookkeeper.proto.BookkeeperInternalCallbacks.GetBookieInfoCallback;
import org.apache.bookkeeper.proto.BookkeeperInternalCallbacks.ReadEntryCallback;
import org.apache.bookkeeper.proto.BookkeeperInternalCallbacks.ReadLacCallback;
import org.apache.bookkeeper.proto.BookkeeperInternalCallbacks.WriteCallback;
import org.apache.bookkeeper.proto.BookkeeperInternalCallbacks.WriteLacCallback;
import org.apache.bookkeeper.util.AvailabilityOfEntriesOfLedger;
import org.apache.bookkeeper.util.ByteBufList;

/**
 * The way to a bookie in this process: small entries are handed to it, where BookKeeper would send
 * them through two connections' and a worker's threads. At ten thousand increments a second these
 * wake-ups cost more than all that the ranges do. Everything else goes BookKeeper's own way.
 *
 * <p>So do large entries: there are many at full speed, when it is good that other threads copy
 * them. And so does what the bookie does not take, because it is fenced or the disk is full: then
 * the answer is BookKeeper's. An entry may reach a bookie twice, which makes it the same entry.
 */
final class InProcessBookieClient implements BookieClient {

  /** Room for a full tail of {@code SmallEntryWriter}. */
  private static final int SMALL_BYTES = 80 << 10;

  /** No recovery of a ledger and nothing that a read-only bookie would still take. */
  private static final int ORDINARY = BookieProtocol.FLAG_NONE;

  private final BookieId id;
  private final Bookie bookie;
  private final BookieClient ownWay;

  /** In front of BookKeeper's own way to all bookies. */
  InProcessBookieClient(BookieId id, Bookie bookie, BookieClient ownWay) {
    this.id = id;
    this.bookie = bookie;
    this.ownWay = ownWay;
  }

  @Override
  public void addEntry(
      BookieId address,
      long ledgerId,
      byte[] masterKey,
      long entryId,
      ReferenceCounted toSend,
      WriteCallback callback,
      Object context,
      int options,
      boolean allowFastFail,
      EnumSet<WriteFlag> flags,
      Executor executor) {
    boolean near =
        address.equals(id)
            && options == ORDINARY
            && flags.isEmpty()
            && toSend instanceof ByteBufList parts
            && parts.readableBytes() <= SMALL_BYTES
            && !bookie.isReadOnly()
            && takes(
                parts,
                masterKey,
                (code, ledger, entry, from, none) ->
                    executor.execute(
                        () ->
                            callback.writeComplete(
                                code == BookieProtocol.EOK
                                    ? BKException.Code.OK
                                    : BKException.Code.WriteException,
                                ledger,
                                entry,
                                address,
                                context)));
    if (!near) {
      ownWay.addEntry(
          address,
          ledgerId,
          masterKey,
          entryId,
          toSend,
          callback,
          context,
          options,
          allowFastFail,
          flags,
          executor);
    }
  }

  private boolean takes(ByteBufList parts, byte[] masterKey, WriteCallback written) {
    // The bookie releases it.
    ByteBuf entry = parts.toByteBuf(PooledByteBufAllocator.DEFAULT);
    try {
      bookie.addEntry(entry, false, written, null, masterKey);
      return true;
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      return false;
    } catch (IOException | BookieException | RuntimeException refused) {
      return false;
    }
  }

  @Override
  public List<BookieId> getFaultyBookies() {
    return ownWay.getFaultyBookies();
  }

  @Override
  public boolean isWritable(BookieId address, long ledgerId) {
    return ownWay.isWritable(address, ledgerId);
  }

  @Override
  public long getNumPendingRequests(BookieId address, long ledgerId) {
    return ownWay.getNumPendingRequests(address, ledgerId);
  }

  @Override
  public void forceLedger(
      BookieId address,
      long ledgerId,
      ForceLedgerCallback callback,
      Object context,
      Executor executor) {
    ownWay.forceLedger(address, ledgerId, callback, context, executor);
  }

  @Override
  public void readLac(
      BookieId address,
      long ledgerId,
      ReadLacCallback callback,
      Object context,
      Executor executor) {
    ownWay.readLac(address, ledgerId, callback, context, executor);
  }

  @Override
  public void writeLac(
      BookieId address,
      long ledgerId,
      byte[] masterKey,
      long lastConfirmed,
      ByteBufList toSend,
      WriteLacCallback callback,
      Object context,
      Executor executor) {
    ownWay.writeLac(
        address, ledgerId, masterKey, lastConfirmed, toSend, callback, context, executor);
  }

  @Override
  public void readEntry(
      BookieId address,
      long ledgerId,
      long entryId,
      ReadEntryCallback callback,
      Object context,
      int flags,
      byte[] masterKey,
      boolean allowFastFail,
      Executor executor) {
    ownWay.readEntry(
        address, ledgerId, entryId, callback, context, flags, masterKey, allowFastFail, executor);
  }

  @Override
  public void batchReadEntries(
      BookieId address,
      long ledgerId,
      long firstEntryId,
      int maxCount,
      long maxSize,
      BatchedReadEntryCallback callback,
      Object context,
      int flags,
      byte[] masterKey,
      boolean allowFastFail,
      Executor executor) {
    ownWay.batchReadEntries(
        address,
        ledgerId,
        firstEntryId,
        maxCount,
        maxSize,
        callback,
        context,
        flags,
        masterKey,
        allowFastFail,
        executor);
  }

  @Override
  public void readEntryWaitForLACUpdate(
      BookieId address,
      long ledgerId,
      long entryId,
      long previousLastConfirmed,
      long timeOutMillis,
      boolean piggyBackEntry,
      ReadEntryCallback callback,
      Object context,
      Executor executor) {
    ownWay.readEntryWaitForLACUpdate(
        address,
        ledgerId,
        entryId,
        previousLastConfirmed,
        timeOutMillis,
        piggyBackEntry,
        callback,
        context,
        executor);
  }

  @Override
  public void getBookieInfo(
      BookieId address, long requested, GetBookieInfoCallback callback, Object context) {
    ownWay.getBookieInfo(address, requested, callback, context);
  }

  @Override
  public CompletableFuture<AvailabilityOfEntriesOfLedger> getListOfEntriesOfLedger(
      BookieId address, long ledgerId) {
    return ownWay.getListOfEntriesOfLedger(address, ledgerId);
  }

  @Override
  public boolean isClosed() {
    return ownWay.isClosed();
  }

  @Override
  public void close() {
    ownWay.close();
  }
}
