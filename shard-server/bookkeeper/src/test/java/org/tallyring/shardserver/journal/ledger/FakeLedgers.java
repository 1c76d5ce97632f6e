package org.tallyring.shardserver.journal.ledger;

import static java.util.Objects.requireNonNull;

import io.netty.buffer.Unpooled;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.bookkeeper.client.LedgerMetadataBuilder;
import org.apache.bookkeeper.client.api.BKException;
import org.apache.bookkeeper.client.api.BookKeeper;
import org.apache.bookkeeper.client.api.LedgerEntry;
import org.apache.bookkeeper.client.api.OpenBuilder;
import org.apache.bookkeeper.client.api.ReadHandle;
import org.apache.bookkeeper.client.impl.LedgerEntriesImpl;
import org.apache.bookkeeper.client.impl.LedgerEntryImpl;
import org.apache.bookkeeper.net.BookieId;

/** Closed in-memory ledgers whose opens and reads can fail with BookKeeper error codes. */
final class FakeLedgers {

  final Map<Long, Integer> readFailures = new HashMap<>();
  final Map<Long, Integer> openFailures = new HashMap<>();

  /** The reads that get no response: the next one of each of these ledgers. */
  final Set<Long> stalledOnce = ConcurrentHashMap.newKeySet();

  /** The ledgers that were opened and not closed since. */
  final Set<Long> open = new HashSet<>();

  private final Map<Long, List<byte[]>> ledgers = new HashMap<>();

  void put(long ledgerId, List<byte[]> entries) {
    ledgers.put(ledgerId, entries);
  }

  Ledgers ledgers() {
    BookKeeper client =
        fake(
            BookKeeper.class,
            (method, arguments) -> {
              if (!method.equals("newOpenLedgerOp")) {
                throw new UnsupportedOperationException(method);
              }
              return opening();
            });
    return new Ledgers(client, "test");
  }

  private OpenBuilder opening() {
    long[] ledgerId = new long[1];
    OpenBuilder[] builder = new OpenBuilder[1];
    builder[0] =
        fake(
            OpenBuilder.class,
            (method, arguments) -> {
              if (method.equals("execute")) {
                return open(ledgerId[0]);
              }
              if (method.equals("withLedgerId")) {
                ledgerId[0] = (Long) arguments[0];
              }
              return builder[0];
            });
    return builder[0];
  }

  private CompletableFuture<ReadHandle> open(long ledgerId) {
    Integer failure = openFailures.get(ledgerId);
    if (failure != null) {
      return CompletableFuture.failedFuture(failed(failure));
    }
    open.add(ledgerId);
    List<byte[]> entries = requireNonNull(ledgers.get(ledgerId));
    return CompletableFuture.completedFuture(
        fake(
            ReadHandle.class,
            (method, arguments) ->
                switch (method) {
                  case "getId" -> ledgerId;
                  case "getLedgerMetadata" ->
                      LedgerMetadataBuilder.create()
                          .withId(0)
                          .withEnsembleSize(1)
                          .withWriteQuorumSize(1)
                          .withAckQuorumSize(1)
                          .newEnsembleEntry(0, List.of(BookieId.parse("bookie")))
                          .withClosedState()
                          .withLastEntryId(entries.size() - 1L)
                          .withLength(entries.stream().mapToLong(entry -> entry.length).sum())
                          .build();
                  case "getLastAddConfirmed" -> entries.size() - 1L;
                  case "readLastAddConfirmedAsync" ->
                      CompletableFuture.completedFuture(entries.size() - 1L);
                  case "getLength" -> entries.stream().mapToLong(entry -> entry.length).sum();
                  case "isClosed" -> true;
                  case "readAsync" -> read(ledgerId, (Long) arguments[0], (Long) arguments[1]);
                  case "closeAsync" -> {
                    open.remove(ledgerId);
                    yield CompletableFuture.completedFuture(null);
                  }
                  default -> throw new UnsupportedOperationException(method);
                }));
  }

  private CompletableFuture<?> read(long ledgerId, long first, long last) {
    if (stalledOnce.remove(ledgerId)) {
      return new CompletableFuture<>();
    }
    Integer failure = readFailures.get(ledgerId);
    if (failure != null) {
      return CompletableFuture.failedFuture(failed(failure));
    }
    List<LedgerEntry> entries = new ArrayList<>();
    for (long entry = first; entry <= last; entry++) {
      byte[] bytes = requireNonNull(ledgers.get(ledgerId)).get((int) entry);
      entries.add(
          LedgerEntryImpl.create(ledgerId, entry, bytes.length, Unpooled.wrappedBuffer(bytes)));
    }
    return CompletableFuture.completedFuture(LedgerEntriesImpl.create(entries));
  }

  private static BKException failed(int code) {
    return org.apache.bookkeeper.client.BKException.create(code);
  }

  /** What a call of a faked method returns. */
  private interface Answer {
    Object to(String method, Object[] arguments);
  }

  private static <T> T fake(Class<T> type, Answer answer) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (self, method, arguments) -> answer.to(method.getName(), arguments)));
  }
}
