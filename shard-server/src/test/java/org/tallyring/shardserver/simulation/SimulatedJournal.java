package org.tallyring.shardserver.simulation;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.JournalHold;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.shardserver.history.HistoryFileWriter;
import org.tallyring.shardserver.journal.EntryBytes;
import org.tallyring.shardserver.journal.HistoryStore;
import org.tallyring.shardserver.journal.JournalHealth;
import org.tallyring.shardserver.journal.JournalLostException;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.journal.SnapshotFootprint;
import org.tallyring.shardserver.journal.inmemory.StoredBytes;

/** An open journal whose appends cross the network. One that times out may still be stored. */
final class SimulatedJournal implements RangeJournal {
  private final RangeJournal stored;
  private final SimulatedJournals bookies;
  private final Queue<CompletableFuture<Position>> inFlight = new ConcurrentLinkedQueue<>();
  private volatile @Nullable JournalLostException lost;

  SimulatedJournal(RangeJournal stored, SimulatedJournals bookies) {
    this.stored = stored;
    this.bookies = bookies;
  }

  @Override
  public CompletableFuture<Position> append(EntryBytes entry) {
    if (entry.size() > maxEntryBytes()) {
      // Throws on the caller's thread.
      return stored.append(entry);
    }
    if (lost != null) {
      return failedFuture(lost);
    }
    StoredBytes bytes = new StoredBytes(StoredBytes.of(entry));
    CompletableFuture<Position> acknowledged = new CompletableFuture<>();
    inFlight.add(acknowledged);
    var _ =
        bookies
            .call(() -> stored.append(bytes))
            .whenComplete((position, failure) -> {
              if (failure != null || lost != null) {
                failAll(failure);
              } else {
                inFlight.remove().complete(position);
              }
            });
    return acknowledged;
  }

  private void failAll(@Nullable Throwable failure) {
    if (lost == null) {
      lost =
          failure instanceof JournalLostException known
              ? known
              : new JournalLostException("the bookies did not respond");
    }
    for (var next = inFlight.poll(); next != null; next = inFlight.poll()) {
      next.completeExceptionally(lost);
    }
  }

  @Override
  public CompletableFuture<Void> snapshot(
      Position upTo, List<byte[]> chunks, SnapshotFootprint footprint) {
    return bookies.roundTrip().thenCompose(written -> stored.snapshot(upTo, chunks, footprint));
  }

  @Override
  public CompletableFuture<Void> close() {
    return lost != null ? completedFuture(null) : bookies.call(stored::close);
  }

  @Override
  public JournalHealth health() {
    return lost != null ? new JournalHealth(JournalHealth.State.LOST, 0) : stored.health();
  }

  @Override
  public long epoch() {
    return stored.epoch();
  }

  @Override
  public int maxEntryBytes() {
    return stored.maxEntryBytes();
  }

  @Override
  public int allowedFormat() {
    return stored.allowedFormat();
  }

  @Override
  public HistoryStore history() {
    return bookies.history();
  }

  @Override
  public Set<Long> historyFiles() {
    return stored.historyFiles();
  }

  @Override
  public HistoryFileWriter createHistoryFile() {
    return bookies.createHistoryFile(stored);
  }

  @Override
  public void discardPending(Set<Long> needed) {
    stored.discardPending(needed);
  }

  @Override
  public Pin pin() {
    return stored.pin();
  }

  @Override
  public void cleanUp() {
    stored.cleanUp();
  }

  @Override
  public void rollAfter(Position position) {
    stored.rollAfter(position);
  }

  @Override
  public RangeRecord record() {
    return stored.record();
  }

  @Override
  public long bytesSinceSnapshot() {
    return stored.bytesSinceSnapshot();
  }

  @Override
  public CompletableFuture<RangeRecord> hold(String archive, JournalHold hold) {
    throw new UnsupportedOperationException("no archive reads this journal");
  }
}
