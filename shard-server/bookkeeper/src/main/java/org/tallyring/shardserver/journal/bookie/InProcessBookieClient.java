package org.tallyring.shardserver.journal.bookie;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.util.ReferenceCounted;
import java.io.IOException;
import java.util.EnumSet;
import java.util.concurrent.Executor;
import org.apache.bookkeeper.bookie.Bookie;
import org.apache.bookkeeper.bookie.BookieException;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.api.WriteFlag;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.proto.BookieClient;
import org.apache.bookkeeper.proto.BookieProtocol;
import org.apache.bookkeeper.proto.BookkeeperInternalCallbacks.WriteCallback;
import org.apache.bookkeeper.util.ByteBufList;
import org.tallyring.shardserver.journal.transport.ForwardingBookieClient;

/**
 * Writes small entries directly to a bookie in this process, bypassing two connection threads and a
 * worker thread. At 10,000 increments/s, those wake-ups cost more than all the work of the ranges.
 * All other calls go to BookKeeper's own client.
 *
 * <p>So do large entries: they are frequent at peak throughput, when it helps to copy them on other
 * threads. So do entries that the bookie rejects, because the ledger is fenced or the disk is full,
 * so that the caller gets BookKeeper's error. An entry may reach the bookie twice, which is
 * idempotent.
 */
final class InProcessBookieClient extends ForwardingBookieClient {

  /** Room for a full tail of {@code SmallEntryWriter}. */
  private static final int MAX_DIRECT_BYTES = 80 << 10;

  /** Neither a recovery write nor a high-priority write, which a read-only bookie would accept. */
  private static final int NO_FLAGS = BookieProtocol.FLAG_NONE;

  private final BookieId id;
  private final Bookie bookie;

  InProcessBookieClient(BookieId id, Bookie bookie, BookieClient delegate) {
    super(delegate);
    this.id = id;
    this.bookie = bookie;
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
    boolean writtenDirectly =
        address.equals(id)
            && options == NO_FLAGS
            && flags.isEmpty()
            && toSend instanceof ByteBufList parts
            && parts.readableBytes() <= MAX_DIRECT_BYTES
            && !bookie.isReadOnly()
            && tryAddDirectly(
                parts,
                masterKey,
                (code, ledger, entry, from, none) ->
                    executor.execute(() ->
                        callback.writeComplete(
                            code == BookieProtocol.EOK
                                ? BKException.Code.OK
                                : BKException.Code.WriteException,
                            ledger,
                            entry,
                            address,
                            context)));
    if (!writtenDirectly) {
      delegate.addEntry(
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

  private boolean tryAddDirectly(ByteBufList parts, byte[] masterKey, WriteCallback written) {
    // The bookie releases this buffer.
    ByteBuf entry = parts.toByteBuf(PooledByteBufAllocator.DEFAULT);
    try {
      bookie.addEntry(entry, false, written, null, masterKey);
      return true;
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      return false;
    } catch (IOException | BookieException | RuntimeException rejected) {
      return false;
    }
  }
}
