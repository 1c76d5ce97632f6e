package org.tallyring.shardserver.journal;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.tallyring.shardserver.history.HistoryException;
import org.tallyring.shardserver.history.HistoryFileWriter;
import org.tallyring.shardserver.history.StorageFormat;

/**
 * The journal of one range, open for one owner at one epoch. Appends come from one thread; the
 * other methods may be called from any.
 */
public interface RangeJournal {
  /** Protects ledgers from deletion until it is closed. */
  interface Pin extends AutoCloseable {
    @Override
    void close();
  }

  /** The epoch under which it was opened. */
  long epoch();

  /** The largest entry that {@link #append} takes, in bytes. */
  int maxEntryBytes();

  /**
   * Makes an entry durable. Futures of one journal complete in the order of the calls, when the ack
   * quorum has written the entry to stable storage. After one has failed, every later one fails
   * too, always with {@link JournalLostException}: the entry may or may not be in the journal, and
   * the only way on is a new {@link RangeJournals#open}. Changing segments happens inside and is
   * not seen here. The entry is written out before the call returns.
   */
  CompletableFuture<Position> append(EntryBytes entry);

  /**
   * Completes when everything that was acknowledged so far can be read through {@link
   * RangeJournals#stored}: small entries get there later than they are durable.
   */
  default CompletableFuture<Void> settle() {
    return CompletableFuture.completedFuture(null);
  }

  /**
   * Says whether another shard is going to follow the journal and take it. Then small entries get
   * sooner to where it reads them: what it has not read by the hand-off, producers wait for.
   */
  default void expectFollower(boolean expected) {}

  /**
   * Says that a few appends at most will come before {@link #close}. They and those before go to
   * the segment at once, so that closing has nothing left to write.
   */
  default void expectClose() {}

  /**
   * Stores a state of the range, drops the segments that the snapshot before this one makes
   * unnecessary and deletes their ledgers. A failure leaves the journal as it was. One at a time.
   *
   * @param upTo the last entry whose effect is in the state
   * @param chunks the state in pieces of at most {@link #maxEntryBytes}
   */
  CompletableFuture<Void> snapshot(Position upTo, List<byte[]> chunks, SnapshotFootprint footprint);

  /** Stores a state that has no history files. */
  default CompletableFuture<Void> snapshot(Position upTo, List<byte[]> chunks) {
    return snapshot(upTo, chunks, SnapshotFootprint.NONE);
  }

  /** The newest storage format that every live shard reads. */
  default int allowedFormat() {
    return StorageFormat.INITIAL;
  }

  /** Reads history files. */
  default HistoryStore history() {
    return HistoryStore.NONE;
  }

  /** The history files that the stored snapshots name. No others are safe from deletion. */
  default Set<Long> historyFiles() {
    return Set.of();
  }

  /**
   * Creates a history file. Blocks, and must not overlap with {@link #snapshot}, which deletes
   * every file that no stored snapshot names.
   *
   * @throws HistoryException if it cannot be created
   */
  default HistoryFileWriter createHistoryFile() {
    throw new HistoryException("this journal stores no history files");
  }

  /**
   * Deletes the ledgers that failed snapshots have written. Must not overlap with {@link #snapshot}
   * or {@link #createHistoryFile}.
   *
   * @param needed the history files of the live state
   */
  default void discardPending(Set<Long> needed) {}

  /**
   * Protects the segments, snapshots and history files that a reader finds from now on. The next
   * owner of the range does not know the pin.
   */
  default Pin pin() {
    return () -> {};
  }

  /** Deletes expired segments and ledgers whose deletion was deferred. No I/O if there are none. */
  default void cleanUp() {}

  /** Starts a new segment in the background, unless the current one begins after a position. */
  default void rollAfter(Position position) {}

  /** Returns {@link SnapshotFootprint#erasurePending} of the newest snapshot. */
  default boolean isErasurePending() {
    return false;
  }

  /** Bytes appended or replayed after the newest snapshot. */
  long bytesSinceSnapshot();

  /** How well new entries are kept. */
  JournalHealth health();

  /**
   * Ends the segment after the appends under way, so that the next owner need not recover it. The
   * journal cannot be used afterwards. Closing a lost journal does nothing.
   */
  CompletableFuture<Void> close();
}
