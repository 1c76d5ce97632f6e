package org.apache.bookkeeper.client;

import io.netty.buffer.Unpooled;
import io.netty.util.ReferenceCounted;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.bookkeeper.client.api.ReadHandle;
import org.apache.bookkeeper.client.api.WriteFlag;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.proto.BookieClient;
import org.apache.bookkeeper.proto.BookieProtocol;
import org.apache.bookkeeper.proto.BookkeeperInternalCallbacks.WriteCallback;
import org.jspecify.annotations.Nullable;

/**
 * A BookKeeper client with a replaceable transport to the bookies. It is in BookKeeper's package
 * because the members that it overrides and exposes are package-private.
 */
public final class ReroutedBookKeeper extends BookKeeper {

  private volatile @Nullable BookieClient transport;

  /** Connects to the metadata as {@link BookKeeper#BookKeeper(ClientConfiguration)} does. */
  public ReroutedBookKeeper(ClientConfiguration configuration)
      throws IOException, InterruptedException, BKException {
    super(configuration);
  }

  /** Decorates the transport. Closing this client closes only BookKeeper's own transport. */
  public <T extends BookieClient> T reroute(Function<BookieClient, T> decorator) {
    T decorated = decorator.apply(getBookieClient());
    transport = decorated;
    return decorated;
  }

  /** Starts connecting to a bookie. If that fails, the next request connects again. */
  public void connectTo(BookieId bookie) {
    super.getBookieClient()
        .getBookieInfo(bookie, /* requested= */ 0, (code, info, context) -> {}, bookie);
  }

  /** This client's instance of the configured placement policy. */
  public EnsemblePlacementPolicy placement() {
    return getPlacementPolicy();
  }

  /**
   * The ensemble that an entry is written to, or an empty list if it is not a ledger's append. Call
   * it only within {@link BookieClient#addEntry}, because BookKeeper recycles the callback.
   */
  public static List<BookieId> ensembleOf(WriteCallback callback) {
    return callback instanceof PendingAddOp append ? append.ensemble : List.of();
  }

  /** The ack quorum of an entry, or 0. Call it like {@link #ensembleOf}. */
  public static int ackQuorumOf(WriteCallback callback) {
    return callback instanceof PendingAddOp append
        ? append.lh.getLedgerMetadata().getAckQuorumSize()
        : 0;
  }

  /**
   * Whether an append has ended, and so needs no further result. Call it only while one of its
   * results is outstanding, which keeps BookKeeper from recycling the callback.
   */
  public static boolean hasEnded(WriteCallback callback) {
    return callback instanceof PendingAddOp append && append.callbackTriggered;
  }

  /**
   * Writes an entry of a closed ledger to a bookie that is not in its ensemble.
   *
   * @param length the ledger's length up to and including the entry
   */
  public CompletableFuture<Void> addReplica(
      ReadHandle source, long entryId, long length, byte[] content, BookieId target) {
    LedgerHandle ledger = (LedgerHandle) source;
    int flags = BookieProtocol.FLAG_RECOVERY_ADD;
    ReferenceCounted framed =
        ledger
            .getDigestManager()
            .computeDigestAndPackageForSending(
                entryId,
                ledger.getLastAddConfirmed(),
                length,
                Unpooled.wrappedBuffer(content),
                ledger.getLedgerKey(),
                flags);
    CompletableFuture<Void> written = new CompletableFuture<>();
    // Not through the decorator, whose early timeouts are meant for journals.
    super.getBookieClient()
        .addEntry(
            target,
            ledger.getId(),
            ledger.getLedgerKey(),
            entryId,
            framed,
            (code, ledgerId, entry, bookie, context) -> {
              if (code == BKException.Code.OK) {
                written.complete(null);
              } else {
                written.completeExceptionally(BKException.create(code));
              }
            },
            null,
            flags,
            false,
            WriteFlag.NONE);
    framed.release();
    return written;
  }

  @Override
  BookieClient getBookieClient() {
    BookieClient chosen = transport;
    return chosen == null ? super.getBookieClient() : chosen;
  }
}
