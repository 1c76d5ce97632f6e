package org.tallyring.shardserver.journal.bookie;

import static java.util.Objects.requireNonNull;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.discover.RegistrationManager;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.proto.BookieProtocol;
import org.apache.bookkeeper.proto.BookkeeperInternalCallbacks.ReadEntryCallback;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.disk.BookieDisks;
import org.tallyring.shardserver.journal.transport.DiskQueries;
import org.tallyring.shardserver.journal.transport.ResilientMetadataDriver;

/**
 * Reads entries from particular bookies, without fencing, and their disk space. It connects on
 * first use, and again after it is closed. Calls block; not thread-safe.
 */
final class PeerReplicas {

  /**
   * The result for one entry.
   *
   * @param frame an intact replica, if a peer has one
   * @param undecided the peers that may have it: they did not respond, or their replica is damaged
   */
  record Found(@Nullable ByteBuf frame, Set<BookieId> undecided) {}

  private record Response(int code, @Nullable ByteBuf frame) {}

  private static final int CONNECT_TIMEOUT_MILLIS = 3_000;

  /** BookKeeper's client can lose a response, so its own timeout is not enough. */
  private static final long READ_TIMEOUT_SECONDS = 15;

  private static final Response NO_RESPONSE = new Response(BKException.Code.TimeoutException, null);

  private final BookieId self;
  private final ClientConfiguration conf;
  private final RegistrationManager registration;
  private final Map<BookieId, Boolean> reachable = new HashMap<>();
  private @Nullable BookKeeper client;

  PeerReplicas(ServerConfiguration bookie, RegistrationManager registration) {
    this.registration = registration;
    self = BookieId.parse(bookie.getBookieId());
    conf = new ClientConfiguration(bookie);
    conf.setClientConnectTimeoutMillis(CONNECT_TIMEOUT_MILLIS);
    conf.setNumIOThreads(1);
    conf.setNumWorkerThreads(1);
  }

  /** Tries unreachable peers again. Until then, each costs at most one timeout. */
  void retryUnreachable() {
    reachable.clear();
  }

  /** Reads each entry from the first peer that has it. */
  Map<Long, Found> read(long ledgerId, Set<Long> entryIds, List<BookieId> peers) throws Exception {
    Map<Long, Found> found = new HashMap<>();
    entryIds.forEach(id -> found.put(id, new Found(null, new HashSet<>())));
    for (BookieId peer : peers) {
      Map<Long, CompletableFuture<Response>> reads = new HashMap<>();
      for (var entry : found.entrySet()) {
        if (entry.getValue().frame() == null) {
          reads.put(entry.getKey(), request(peer, ledgerId, entry.getKey()));
        }
      }
      for (var read : reads.entrySet()) {
        Response response = read.getValue().join();
        if (response.frame() != null) {
          found.put(read.getKey(), new Found(response.frame(), Set.of()));
        } else if (!isAbsence(response.code())) {
          requireNonNull(found.get(read.getKey())).undecided().add(peer);
          if (!isDamage(response.code())) {
            reachable.put(peer, false);
          }
        }
      }
    }
    return found;
  }

  /** A peer in limbo lacks the entry too. Only if both disks are stale was it acknowledged. */
  private static boolean isAbsence(int code) {
    return code == BKException.Code.NoSuchEntryException
        || code == BKException.Code.NoSuchLedgerExistsException
        || code == BKException.Code.DataUnknownException;
  }

  private static boolean isDamage(int code) {
    return code == BKException.Code.OK || code == BKException.Code.ReadException;
  }

  private CompletableFuture<Response> request(BookieId peer, long ledgerId, long entryId)
      throws Exception {
    if (!reachable.containsKey(peer)) {
      reachable.put(peer, registration.isBookieRegistered(peer));
    }
    if (!reachable.getOrDefault(peer, false)) {
      return CompletableFuture.completedFuture(NO_RESPONSE);
    }
    CompletableFuture<Response> response = new CompletableFuture<>();
    ReadEntryCallback callback =
        (code, ledger, entry, frame, context) -> {
          boolean intact = code == BKException.Code.OK && EntryFrame.isIntact(frame);
          response.complete(
              new Response(
                  code, intact ? Unpooled.wrappedBuffer(ByteBufUtil.getBytes(frame)) : null));
        };
    client()
        .getClientCtx()
        .getBookieClient()
        .readEntry(peer, ledgerId, entryId, callback, peer, BookieProtocol.FLAG_NONE);
    return response.completeOnTimeout(NO_RESPONSE, READ_TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  /** Updates {@code disks} from the other writable bookies. */
  void queryDisks(BookieDisks disks) throws Exception {
    Set<BookieId> writable =
        new HashSet<>(
            client()
                .getMetadataClientDriver()
                .getRegistrationClient()
                .getWritableBookies()
                .get(CONNECT_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                .getValue());
    writable.remove(self);
    DiskQueries.update(disks, client(), writable);
  }

  /** Counts the registered bookies, running or not. */
  int countBookies() throws Exception {
    return client()
        .getMetadataClientDriver()
        .getRegistrationClient()
        .getAllBookies()
        .get(CONNECT_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
        .getValue()
        .size();
  }

  private BookKeeper client() throws Exception {
    if (client == null) {
      ResilientMetadataDriver.install();
      client = new BookKeeper(conf);
    }
    return client;
  }

  void close() throws BKException, InterruptedException {
    BookKeeper open = client;
    client = null;
    if (open != null) {
      open.close();
    }
  }
}
