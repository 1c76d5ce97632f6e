package org.tallyring.shardserver.engine.deduplication;

import org.jspecify.annotations.Nullable;

/** An immutable set of event ids, in memory or in a file. Thread-safe. */
interface EventIdRun {

  /** The process-local number of the newest flush whose ids the run holds. */
  long generation();

  /** The number of entries. */
  long count();

  /** No id in the run has a later tick. */
  int newestTick();

  /** Looks up an id, even if it has expired. May block. */
  @Nullable KnownId find(long hash, EventId id, int slot);

  /** All entries. May block. */
  EventIdCursor cursor();
}
