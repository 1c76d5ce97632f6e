package org.tallyring.shardserver.admission;

import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.EngineHistory;
import org.tallyring.shardserver.engine.deduplication.EventIdLookup;

/**
 * Defers a batch until another thread has looked up its event ids in the history files, so that
 * neither the later checks nor the engine block the range's loop.
 */
final class EventIdLookupCheck implements Check {

  private final EngineHistory history;

  EventIdLookupCheck(EngineHistory history) {
    this.history = history;
  }

  @Override
  public @Nullable Verdict check(Candidate batch) {
    EventIdLookup needed =
        batch.lookup == null ? history.lookup(batch.namespace.getUid(), batch.columns) : null;
    return needed == null ? null : new Verdict.AwaitLookup(needed);
  }

  @Override
  public void admitted(Candidate batch) {
    if (batch.lookup != null) {
      history.expect(batch.accepted(), batch.lookup);
    }
  }
}
