package org.tallyring.shardserver.journal;

import java.util.concurrent.CompletableFuture;

/**
 * Rebuilds a range's state while another owner still writes its journal, so that little is left to
 * replay at takeover. Calls must not overlap, except for {@link #stop}.
 *
 * <p>Nothing is fenced before {@link #take}, and entries are replayed only up to the last add
 * confirmed (LAC), which every later recovery preserves. The rebuilt state is therefore a prefix of
 * what {@link #take} replays, even if the owner changes in between.
 */
public interface JournalFollower {

  /**
   * Replays new confirmed entries; the first call also restores the snapshot. Completes with the
   * number of entries replayed. Fails if the journal is unreadable or was truncated past the next
   * entry; the caller must then start a new follower.
   */
  CompletableFuture<Long> advance();

  /** Prepares the next segment in advance, so that {@link #take} need not wait for it. */
  CompletableFuture<Void> prepare();

  /**
   * Takes the range as {@link RangeJournals#open} does, replaying only what is left. Nothing else
   * may be called afterwards.
   */
  CompletableFuture<RangeJournal> take();

  /**
   * Takes the range from an owner that has closed the journal, after an {@link #advance} that
   * nearly caught up. Like {@link #take}, but with one record update instead of two: it publishes
   * the prepared segment and marks this owner as serving just before the last entries are replayed.
   */
  CompletableFuture<RangeJournal> takeHandedOff();

  /** Releases what was prepared. Does nothing after {@link #take}. */
  void stop();
}
