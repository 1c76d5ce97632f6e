package org.tallyring.shardserver.journal;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.tallyring.proto.internal.v1.JournalHold;
import org.tallyring.proto.internal.v1.RangeRecord;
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
   * Appends an entry. Futures complete in call order, once the ack quorum has written the entry to
   * stable storage. After one fails, all later ones fail too, always with {@link
   * JournalLostException}: the entry is in doubt, and the caller must {@link RangeJournals#open}
   * the journal again. Segment rolls are transparent. The entry is serialized before the call
   * returns.
   */
  CompletableFuture<Position> append(EntryBytes entry);

  /**
   * Completes when all acknowledged entries are readable through {@link RangeJournals#stored}.
   * Small entries are durable before they reach their segment.
   */
  default CompletableFuture<Void> settle() {
    return CompletableFuture.completedFuture(null);
  }

  /**
   * Signals that another shard will follow and take the journal. Small entries then reach the
   * segment sooner, because producers wait while the follower catches up during the hand-off.
   */
  default void expectFollower(boolean expected) {}

  /**
   * Signals that at most a few appends precede {@link #close}. These and all earlier entries go to
   * the segment immediately, so that closing has nothing left to write.
   */
  default void expectClose() {}

  /**
   * Stores a snapshot, then deletes the segments that the previous snapshot covers. A failure
   * leaves the journal unchanged. Calls must not overlap.
   *
   * @param upTo the last entry applied to the state
   * @param chunks the state in pieces of at most {@link #maxEntryBytes}
   */
  CompletableFuture<Void> snapshot(Position upTo, List<byte[]> chunks, SnapshotFootprint footprint);

  /** Stores a state that has no history files. */
  default CompletableFuture<Void> snapshot(Position upTo, List<byte[]> chunks) {
    return snapshot(upTo, chunks, SnapshotFootprint.NONE);
  }

  /** The newest storage format that every live shard reads. */
  default int allowedFormat() {
    return StorageFormat.OLDEST_WRITTEN;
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

  /** Retains segments for an archive, also under later owners. Completes with the stored record. */
  CompletableFuture<RangeRecord> hold(String archive, JournalHold hold);

  /** Deletes expired segments and ledgers whose deletion was deferred. No I/O if there are none. */
  default void cleanUp() {}

  /** Dates the segments that were started after a time back to it. No I/O if there are none. */
  default void rewind(long millis) {}

  /** Starts a new segment in the background, unless the current one begins after a position. */
  default void rollAfter(Position position) {}

  /** The range's record, as this owner has last stored it. */
  default RangeRecord record() {
    return RangeRecord.getDefaultInstance();
  }

  /** Bytes appended or replayed after the newest snapshot. */
  long bytesSinceSnapshot();

  /** The replication status of new entries. */
  JournalHealth health();

  /**
   * Closes the segment once in-flight appends complete, so that the next owner need not recover it.
   * The journal cannot be used afterwards. Closing a lost journal does nothing.
   */
  CompletableFuture<Void> close();
}
