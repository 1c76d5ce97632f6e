package org.tallyring.shardserver.journal.transport;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.proto.BookieClient;
import org.apache.bookkeeper.proto.BookkeeperInternalCallbacks.BatchedReadEntryCallback;
import org.apache.bookkeeper.proto.BookkeeperInternalCallbacks.ForceLedgerCallback;
import org.apache.bookkeeper.proto.BookkeeperInternalCallbacks.GetBookieInfoCallback;
import org.apache.bookkeeper.proto.BookkeeperInternalCallbacks.ReadEntryCallback;
import org.apache.bookkeeper.proto.BookkeeperInternalCallbacks.ReadLacCallback;
import org.apache.bookkeeper.proto.BookkeeperInternalCallbacks.WriteLacCallback;
import org.apache.bookkeeper.util.AvailabilityOfEntriesOfLedger;
import org.apache.bookkeeper.util.ByteBufList;

/** The base of decorators that intercept writes. Forwards all other calls. */
public abstract class ForwardingBookieClient implements BookieClient {

  protected final BookieClient delegate;

  protected ForwardingBookieClient(BookieClient delegate) {
    this.delegate = delegate;
  }

  @Override
  public List<BookieId> getFaultyBookies() {
    return delegate.getFaultyBookies();
  }

  @Override
  public boolean isWritable(BookieId address, long ledgerId) {
    return delegate.isWritable(address, ledgerId);
  }

  @Override
  public long getNumPendingRequests(BookieId address, long ledgerId) {
    return delegate.getNumPendingRequests(address, ledgerId);
  }

  @Override
  public void forceLedger(
      BookieId address,
      long ledgerId,
      ForceLedgerCallback callback,
      Object context,
      Executor executor) {
    delegate.forceLedger(address, ledgerId, callback, context, executor);
  }

  @Override
  public void readLac(
      BookieId address,
      long ledgerId,
      ReadLacCallback callback,
      Object context,
      Executor executor) {
    delegate.readLac(address, ledgerId, callback, context, executor);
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
    delegate.writeLac(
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
    delegate.readEntry(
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
    delegate.batchReadEntries(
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
    delegate.readEntryWaitForLACUpdate(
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
    delegate.getBookieInfo(address, requested, callback, context);
  }

  @Override
  public CompletableFuture<AvailabilityOfEntriesOfLedger> getListOfEntriesOfLedger(
      BookieId address, long ledgerId) {
    return delegate.getListOfEntriesOfLedger(address, ledgerId);
  }

  @Override
  public boolean isClosed() {
    return delegate.isClosed();
  }

  @Override
  public void close() {
    delegate.close();
  }
}
