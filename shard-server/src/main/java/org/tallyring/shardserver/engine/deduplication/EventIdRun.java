package org.tallyring.shardserver.engine.deduplication;

import org.jspecify.annotations.Nullable;

/** An immutable set of event ids, in memory or in a file. Thread-safe. */
interface EventIdRun {

  /** Numbers the flushes in this process: the newest one whose ids the run holds. */
  long generation();

  /** The number of entries. */
  long count();

  /** No id in the run has a later tick. */
  int newestTick();

  /** Looks an id up, forgotten or not. May block. */
  @Nullable KnownId find(long hash, EventId id, int slot);

  /** All entries. May block. */
  EventIdCursor cursor();
}
