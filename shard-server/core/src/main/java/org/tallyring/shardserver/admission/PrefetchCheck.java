package org.tallyring.shardserver.admission;

import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.EngineHistory;
import org.tallyring.shardserver.engine.deduplication.EventIdLookup;

/**
 * Defers a batch until another thread has read what its rows need from history files, so that
 * neither the later checks nor the engine block the range's loop.
 */
final class PrefetchCheck implements Check {

  private final EngineHistory history;

  PrefetchCheck(EngineHistory history) {
    this.history = history;
  }

  @Override
  public @Nullable Verdict check(Candidate batch) {
    return batch.prefetch.prepare(batch.accepted(), batch.columns, batch.inEffect)
        ? null
        : new Verdict.AwaitPrefetch();
  }

  @Override
  public void admitted(Candidate batch) {
    EventIdLookup lookup = batch.prefetch.lookup();
    if (lookup != null) {
      history.expect(batch.accepted(), lookup);
    }
  }

  @Override
  public void applied(Candidate batch) {
    batch.prefetch.release();
  }
}
