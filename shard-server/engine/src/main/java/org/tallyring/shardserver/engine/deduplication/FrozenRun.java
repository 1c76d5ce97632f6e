package org.tallyring.shardserver.engine.deduplication;

import org.jspecify.annotations.Nullable;

/** A former head of {@link EventIds}, which stays on the heap until a flush has written it. */
record FrozenRun(EventIdTable table, long generation, int newestTick) implements EventIdRun {

  @Override
  public long count() {
    return table.size();
  }

  @Override
  public @Nullable KnownId find(long hash, EventId id, int slot) {
    return table.find(hash, id, slot);
  }

  @Override
  public EventIdCursor cursor() {
    return table.cursor();
  }
}
