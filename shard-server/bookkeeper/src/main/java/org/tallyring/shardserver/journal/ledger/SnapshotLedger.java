package org.tallyring.shardserver.journal.ledger;

import com.google.common.base.Throwables;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apache.bookkeeper.client.api.ReadHandle;
import org.apache.bookkeeper.client.api.WriteHandle;
import org.tallyring.proto.internal.v1.SnapshotReference;
import org.tallyring.shardserver.journal.Position;

/**
 * Stores a snapshot in its own ledger: one entry per chunk, then a 16-byte footer with the chunk
 * count, byte count and CRC-32C. The range record repeats the size and checksum. The footer detects
 * an incomplete snapshot, and the record detects the wrong one.
 */
final class SnapshotLedger {

  /** Bounded so that a snapshot does not fill the bookies' queues, which increments share. */
  private static final int BYTES_IN_FLIGHT = 4 << 20;

  private final WriteHandle ledger;
  private final List<byte[]> chunks;
  private final SnapshotChecksum checksum = new SnapshotChecksum();

  private SnapshotLedger(WriteHandle ledger, List<byte[]> chunks) {
    this.ledger = ledger;
    this.chunks = chunks;
  }

  /** Writes the chunks and footer, closes the ledger and returns the reference for the record. */
  static CompletableFuture<SnapshotReference> write(
      WriteHandle ledger, Position upTo, List<byte[]> chunks) {
    SnapshotLedger snapshot = new SnapshotLedger(ledger, chunks);
    return snapshot
        .writeFrom(0)
        .thenCompose(written -> ledger.appendAsync(snapshot.checksum.footer()))
        .thenCompose(written -> ledger.closeAsync())
        .thenApply(closed -> snapshot.checksum.reference(ledger.getId(), upTo));
  }

  private CompletableFuture<?> writeFrom(int first) {
    CompletableFuture<?> written = CompletableFuture.completedFuture(null);
    int inFlight = 0;
    int next = first;
    while (next < chunks.size() && inFlight < BYTES_IN_FLIGHT) {
      byte[] chunk = chunks.get(next++);
      checksum.add(chunk);
      inFlight += chunk.length;
      written = CompletableFuture.allOf(written, ledger.appendAsync(chunk));
    }
    int rest = next;
    return rest == chunks.size() ? written : written.thenCompose(done -> writeFrom(rest));
  }

  /** Reads a snapshot; fails with {@link DamagedSnapshotException} if it is corrupt. */
  static CompletableFuture<List<byte[]>> read(
      ReadHandle ledger, SnapshotReference reference, Executor executor) {
    List<byte[]> entries = new ArrayList<>();
    return ChunkedReader.read(
            List.of(new ChunkedReader.Stretch(0, ledger, 0, ledger.getLastAddConfirmed())),
            executor,
            (position, entry) -> entries.add(entry))
        .thenApply(read -> checked(entries, reference));
  }

  /** Verifies the entries against the footer and the reference, and returns the chunks. */
  static List<byte[]> checked(List<byte[]> entries, SnapshotReference reference) {
    if (entries.isEmpty()) {
      throw damaged(reference, "no footer");
    }
    List<byte[]> chunks = entries.subList(0, entries.size() - 1);
    SnapshotChecksum checksum = new SnapshotChecksum();
    chunks.forEach(checksum::add);
    checksum.verify(entries.get(chunks.size()), reference);
    return chunks;
  }

  /** Whether a read failure is permanent. */
  static boolean isLost(Throwable failure) {
    return Throwables.getCausalChain(failure).stream()
            .anyMatch(DamagedSnapshotException.class::isInstance)
        || Ledgers.isGone(failure);
  }

  static DamagedSnapshotException damaged(SnapshotReference reference, String what) {
    return new DamagedSnapshotException(
        "Snapshot in ledger %d: %s".formatted(reference.getLedgerId(), what));
  }

  /** Thrown when a snapshot fails verification. */
  static final class DamagedSnapshotException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    DamagedSnapshotException(String message) {
      super(message);
    }
  }
}
