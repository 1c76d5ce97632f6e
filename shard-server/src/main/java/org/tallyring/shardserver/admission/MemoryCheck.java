package org.tallyring.shardserver.admission;

import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.dryrun.DryRun;
import org.tallyring.shardserver.memory.StateMemory;

/** Rejects rows that would add a key or a label set while the shard has no memory for them. */
final class MemoryCheck implements Check {

  private final DryRun dryRun;
  private final WritePipeline pipeline;
  private final StateMemory memory;

  /** Whether a batch in flight may add keys that the engine does not have yet. */
  private boolean newKeysInFlight;

  MemoryCheck(DryRun dryRun, WritePipeline pipeline, StateMemory memory) {
    this.dryRun = dryRun;
    this.pipeline = pipeline;
    this.memory = memory;
  }

  @Override
  public @Nullable Verdict check(Candidate batch) {
    if (memory.takesNewKeys()) {
      newKeysInFlight = true;
      return null;
    }
    int[] rows = dryRun.rowsOfNewCounters(batch.inEffect, batch.columns);
    if (rows.length == 0) {
      return null;
    }
    if (newKeysInFlight && !pipeline.isIdle()) {
      return new Verdict.AwaitIdle();
    }
    Verdict rejected = batch.respond(BatchResponses.tooManyKeys(rows, memory.use()));
    pipeline.advanceTime();
    return rejected;
  }

  @Override
  public void idle() {
    newKeysInFlight = false;
  }
}
