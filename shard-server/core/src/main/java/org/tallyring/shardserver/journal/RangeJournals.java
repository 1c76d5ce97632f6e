package org.tallyring.shardserver.journal;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.tallyring.shardserver.disk.DiskShortage;

/** The journals of all ranges. Thread-safe. */
public interface RangeJournals extends AutoCloseable {
  /** Enough to saturate a bookie and the event loops. */
  int MAX_CONCURRENT_REPLAYS = 8;

  /**
   * Takes a range: raises its epoch, fences every earlier owner, rebuilds the state through {@code
   * replay} and begins a new segment.
   *
   * <p>When the future completes, no append of an earlier owner can succeed any more, everything
   * that was ever acknowledged has been replayed, and the range's record names this owner as
   * serving. It fails with {@link JournalLostException} when another owner took the range
   * meanwhile, and with another exception when the engines cannot be reached; both may be retried
   * by a new call.
   *
   * @param rangeId the range
   * @param owner the id of the shard that takes it
   * @param replay receives the snapshot and the entries
   * @param executor where {@code replay} is called
   */
  CompletableFuture<RangeJournal> open(
      int rangeId, String owner, JournalReplay replay, Executor executor);

  /** Opens a read-only view of a range's journal, concurrently with its owner. Does not fence. */
  CompletableFuture<StoredJournal> stored(int rangeId);

  /**
   * Starts following a range's journal without affecting its current owner.
   *
   * @param owner the id of the shard that will take the range
   * @param replay receives the snapshot and the entries
   * @param executor where {@code replay} is called
   */
  JournalFollower follow(int rangeId, String owner, JournalReplay replay, Executor executor);

  /** Runs a listener after each change of the bookies that leaves enough for a new segment. */
  default void onBookiesAvailable(Runnable listener) {}

  /** Whether enough bookies are writable, but too few of them respond to this process. */
  default boolean isCutOffFromBookies() {
    return false;
  }

  /**
   * Whether enough bookies for a write have just responded. A call also probes them, so call it
   * repeatedly.
   */
  default boolean reachesBookies() {
    return true;
  }

  /** Present while full disks stop increments. Does not block. */
  default Optional<DiskShortage> diskShortage() {
    return Optional.empty();
  }

  /** Sets the newest storage format that every live shard reads. */
  default void allowFormat(int format) {}

  /**
   * Sets the most replicas that a new ledger gets. Open ledgers are replaced if they have fewer.
   */
  default void setReplicas(int replicas) {}

  /** Reads the history files of all ranges. */
  default HistoryStore history() {
    return HistoryStore.NONE;
  }

  /** The bookies that store these journals. */
  default RegisteredBookies bookies() {
    return RegisteredBookies.NONE;
  }

  @Override
  void close();
}
