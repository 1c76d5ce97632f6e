package org.tallyring.shardserver.journal.ledger;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import org.apache.bookkeeper.client.api.ReadHandle;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.internal.v1.SnapshotReference;
import org.tallyring.shardserver.disk.DiskShortage;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.SnapshotArchive;

/** Stores each part of a named snapshot in its own ledger. */
final class BookKeeperArchive implements SnapshotArchive {

  private static final Logger log = LoggerFactory.getLogger(BookKeeperArchive.class);

  /** A bookie that is slow for a few seconds must not fail a restore that takes an hour. */
  private static final int READ_ATTEMPTS = 5;

  private final Ledgers ledgers;
  private final AvailableBookies bookies;
  private final DiskMonitor disks;

  /** Creates the archive. */
  BookKeeperArchive(Ledgers ledgers, AvailableBookies bookies, DiskMonitor disks) {
    this.disks = disks;
    this.ledgers = ledgers;
    this.bookies = bookies;
  }

  @Override
  public PartWriter create(int rangeId, long epoch) {
    DiskShortage shortage = disks.shortage().orElse(null);
    if (shortage != null) {
      throw shortage.error();
    }
    Quorum quorum =
        bookies
            .quorum()
            .orElseThrow(() ->
                new IllegalStateException(
                    "cannot create a snapshot ledger: "
                        + bookies.describe()
                        + ". Start more bookies"));
    BlockingLedger ledger =
        new BlockingLedger(
            BlockingLedger.await(
                ledgers.create(Ledgers.Kind.NAMED_SNAPSHOT, rangeId, epoch, quorum)));
    SnapshotChecksum checksum = new SnapshotChecksum();
    return new PartWriter() {
      @Override
      public long ledgerId() {
        return ledger.id();
      }

      @Override
      public void append(byte[] chunk) {
        checksum.add(chunk);
        ledger.append(chunk);
      }

      @Override
      public SnapshotReference finish(Position upTo) {
        ledger.append(checksum.footer());
        ledger.close();
        return checksum.reference(ledger.id(), upTo);
      }

      @Override
      public void abandon() {
        discard(ledger.id());
      }
    };
  }

  private void discard(long ledgerId) {
    ledgers
        .delete(ledgerId)
        .whenComplete((done, failure) -> {
          if (failure != null) {
            log.warn(
                "ledger {}: cannot delete the unused ledger ({})", ledgerId, failure.toString());
          }
        });
  }

  @Override
  public void read(SnapshotReference reference, Consumer<byte[]> chunks) {
    ReadHandle ledger = BlockingLedger.await(ledgers.recover(reference.getLedgerId()));
    try {
      long footer = ledger.getLastAddConfirmed();
      long step = ChunkedReader.entriesPerChunk(ledger, ChunkedReader.CHUNK_BYTES);
      SnapshotChecksum checksum = new SnapshotChecksum();
      for (long first = 0; first < footer; first += step) {
        for (byte[] chunk : readEntries(ledger, first, Math.min(first + step, footer) - 1)) {
          checksum.add(chunk);
          chunks.accept(chunk);
        }
      }
      checksum.verify(
          footer < 0 ? new byte[0] : readEntries(ledger, footer, footer).get(0), reference);
    } finally {
      var _ = ledger.closeAsync();
    }
  }

  private static List<byte[]> readEntries(ReadHandle ledger, long first, long last) {
    for (int attempt = 1; ; attempt++) {
      try {
        return BlockingLedger.read(ledger, first, last);
      } catch (CompletionException e) {
        if (attempt == READ_ATTEMPTS || Ledgers.isGone(e)) {
          throw e;
        }
      }
    }
  }

  @Override
  public CompletableFuture<Void> delete(long ledgerId) {
    return ledgers.delete(ledgerId);
  }
}
