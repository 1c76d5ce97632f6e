package org.tallyring.shardserver.journal.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.bookkeeper.client.api.BKException;
import org.apache.bookkeeper.client.api.BookKeeper;
import org.apache.bookkeeper.client.api.DigestType;
import org.apache.bookkeeper.client.api.LedgerMetadata;
import org.apache.bookkeeper.client.api.LedgersIterator;
import org.apache.bookkeeper.client.api.ListLedgersResult;
import org.apache.bookkeeper.client.api.ReadHandle;
import org.apache.bookkeeper.client.api.WriteHandle;

/** Creates, opens and deletes a cluster's ledgers. Thread-safe. */
final class Ledgers {

  /** The type of a ledger's content. */
  enum Kind {
    /** A segment of a journal. */
    JOURNAL("journal"),
    /** A snapshot from which its range recovers. */
    SNAPSHOT("snapshot"),
    /** A part of a named snapshot. */
    NAMED_SNAPSHOT("named snapshot"),
    /** Counts or event ids referenced by a range's snapshots. */
    HISTORY("history"),
    /** Small entries of many ranges. */
    SHARED("shared");

    private final String label;

    Kind(String label) {
      this.label = label;
    }
  }

  /** Access to the bookies protects ledgers; passwords are not used. */
  private static final byte[] NO_PASSWORD = {};

  private static final int MAX_METADATA_READS = 16;
  private static final long METADATA_TIMEOUT_SECONDS = 30;

  private final BookKeeper client;
  private final String cluster;

  Ledgers(BookKeeper client, String cluster) {
    this.client = client;
    this.cluster = cluster;
  }

  /** Creates a ledger, with metadata that identifies its range and epoch for operators. */
  CompletableFuture<WriteHandle> create(Kind kind, int rangeId, long epoch, Quorum quorum) {
    return create(
        kind, quorum, Map.of("range", Integer.toString(rangeId), "epoch", Long.toString(epoch)));
  }

  /** The ledger's callback executor, or a direct executor if the client has none. */
  Executor threadOf(WriteHandle ledger) {
    return client instanceof org.apache.bookkeeper.client.BookKeeper threaded
        ? threaded.getMainWorkerPool().chooseThread(ledger.getId())
        : Runnable::run;
  }

  /** Creates a shared ledger. */
  CompletableFuture<WriteHandle> createShared(Quorum quorum) {
    return create(Kind.SHARED, quorum, Map.of());
  }

  private CompletableFuture<WriteHandle> create(
      Kind kind, Quorum quorum, Map<String, String> labels) {
    Map<String, byte[]> metadata = new HashMap<>();
    labels.forEach((name, value) -> metadata.put(name, value.getBytes(UTF_8)));
    metadata.put("app", "tallyring".getBytes(UTF_8));
    metadata.put("cluster", cluster.getBytes(UTF_8));
    metadata.put("kind", kind.label.getBytes(UTF_8));
    return client
        .newCreateLedgerOp()
        .withEnsembleSize(quorum.ensemble())
        .withWriteQuorumSize(quorum.replicas())
        .withAckQuorumSize(quorum.acks())
        .withDigestType(DigestType.CRC32C)
        .withPassword(NO_PASSWORD)
        .withCustomMetadata(metadata)
        .execute();
  }

  /**
   * Fences a ledger, recovers its last entry and opens it for reading. For a closed ledger this
   * only reads the metadata.
   */
  CompletableFuture<ReadHandle> recover(long ledgerId) {
    return open(ledgerId, true);
  }

  /** Opens a ledger without fencing it. Close the handle, because it watches the metadata. */
  CompletableFuture<ReadHandle> follow(long ledgerId) {
    return open(ledgerId, false);
  }

  private CompletableFuture<ReadHandle> open(long ledgerId, boolean recovery) {
    return client
        .newOpenLedgerOp()
        .withLedgerId(ledgerId)
        .withRecovery(recovery)
        .withDigestType(DigestType.CRC32C)
        .withPassword(NO_PASSWORD)
        .execute();
  }

  /** Opens a ledger without fencing it. Its last entry is known only if it is closed. */
  CompletableFuture<ReadHandle> read(long ledgerId) {
    return client
        .newOpenLedgerOp()
        .withLedgerId(ledgerId)
        .withRecovery(false)
        .withDigestType(DigestType.CRC32C)
        .withPassword(NO_PASSWORD)
        .execute();
  }

  /** Passes the metadata of each of the cluster's ledgers to the action. Blocks. */
  void forEach(Consumer<LedgerMetadata> action) throws Exception {
    Deque<CompletableFuture<LedgerMetadata>> reads = new ArrayDeque<>();
    try (ListLedgersResult listing =
        client.newListLedgersOp().execute().get(METADATA_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
      LedgersIterator ids = listing.iterator();
      while (ids.hasNext() || !reads.isEmpty()) {
        while (reads.size() < MAX_METADATA_READS && ids.hasNext()) {
          reads.add(client.getLedgerMetadata(ids.next()));
        }
        try {
          LedgerMetadata ledger = reads.remove().get(METADATA_TIMEOUT_SECONDS, TimeUnit.SECONDS);
          if (label(ledger, "cluster").filter(cluster::equals).isPresent()) {
            action.accept(ledger);
          }
        } catch (ExecutionException failure) {
          // A ledger can be deleted after it was listed.
          if (!isMissing(failure)) {
            throw failure;
          }
        }
      }
    }
  }

  /** The range of a ledger; empty for a shared one. */
  static Optional<Integer> rangeOf(LedgerMetadata ledger) {
    return label(ledger, "range").map(Integer::valueOf);
  }

  private static Optional<String> label(LedgerMetadata ledger, String name) {
    return Optional.ofNullable(ledger.getCustomMetadata().get(name))
        .map(value -> new String(value, UTF_8));
  }

  /** Deletes a ledger. Idempotent. */
  CompletableFuture<Void> delete(long ledgerId) {
    return client
        .newDeleteLedgerOp()
        .withLedgerId(ledgerId)
        .execute()
        .handle((done, failure) -> {
          if (failure != null && !isMissing(failure)) {
            throw failure instanceof CompletionException wrapped
                ? wrapped
                : new CompletionException(failure);
          }
          return null;
        });
  }

  /** Whether a failure says that the ledger does not exist. */
  static boolean isMissing(Throwable failure) {
    int code = code(failure);
    return code == BKException.Code.NoSuchLedgerExistsException
        || code == BKException.Code.NoSuchLedgerExistsOnMetadataServerException;
  }

  /**
   * Whether a read failed permanently: the ledger does not exist, or no replica has the entry. Any
   * other failure may be transient.
   */
  static boolean isGone(Throwable failure) {
    return isMissing(failure) || code(failure) == BKException.Code.NoSuchEntryException;
  }

  /** Whether a failure means that another client fenced or closed the ledger. */
  static boolean isFenced(Throwable failure) {
    int code = code(failure);
    return code == BKException.Code.LedgerFencedException
        || code == BKException.Code.LedgerClosedException;
  }

  /**
   * The BookKeeper code of a failure, {@link BKException.Code#UnexpectedConditionException} if
   * none.
   */
  static int code(Throwable failure) {
    for (Throwable t = failure; t != null; t = t.getCause()) {
      if (t instanceof BKException bookKeeper) {
        return bookKeeper.getCode();
      }
    }
    return BKException.Code.UnexpectedConditionException;
  }
}
