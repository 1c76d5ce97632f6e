package org.tallyring.shardserver.journal;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Rebuilds a range's state when its journal is opened: restores a snapshot, if any, then applies
 * every later entry in order. Called serially, on the executor given to {@link RangeJournals#open}.
 */
public interface JournalReplay {

  /**
   * Starts from a snapshot. May be called again with an older one when the newest turns out
   * damaged, before any entry was replayed; the last call counts.
   *
   * @throws RuntimeException if the chunks are not a snapshot that can be read
   */
  void restore(List<byte[]> chunks);

  /** Applies one entry. Never receives a segment header or an entry that the snapshot covers. */
  void replay(Position position, byte[] entry);

  /** Applies consecutive entries, which lets their reads of history files overlap. */
  default void replay(List<StoredEntry> entries) {
    entries.forEach(entry -> replay(entry.position(), entry.bytes()));
  }

  /**
   * The range's epoch in the cluster view that caused this takeover. If another shard has a later
   * one, that view is stale, and the takeover fails as fenced. Called on any thread.
   */
  default long knownEpoch() {
    return Long.MAX_VALUE;
  }

  /** Reports that this shard has raised the range's epoch. Called on any thread. */
  default void claimed(long epoch) {}

  /**
   * Reports that no earlier owner can append any more, possibly before the replay ends. Called on
   * any thread.
   *
   * @return the takeover completes only after this does
   */
  default CompletableFuture<Void> fenced(long epoch) {
    return CompletableFuture.completedFuture(null);
  }
}
